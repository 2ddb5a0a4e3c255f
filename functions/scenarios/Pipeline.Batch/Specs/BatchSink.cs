using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The <c>sink</c> of a batch spec: a database table that the result is upserted into.</summary>
internal static class BatchSink
{
    /// <summary>Reads the section; null if it is absent or invalid.</summary>
    public static DatabaseSink? Read(SpecReader? reader)
    {
        if (reader is null) return null;
        var sink = DatabaseSinkSpec.Read(reader);
        reader.End();
        return sink;
    }
}
