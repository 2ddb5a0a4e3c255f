using System.Text.Json.Nodes;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>A source or a stream that reads a hub. It tries events with the decoder that will read them.</summary>
internal sealed class HubReader
{
    private readonly StreamFormat _format;
    private readonly EventDecoder _decoder;
    private readonly EventBatch _batch;
    private readonly EventColumn[] _primaryKey;
    private readonly List<int> _unseen;

    public HubReader(HubSourceView source)
    {
        var spec = SourcePlanner.SpecOf(JsonObject.Create(source.Events)!);
        (Owner, Spec) = ($"{source.Kind} '{source.Name}'", StreamSpecReader.Read(SpecReader.Open(spec, []), hubs: null));
        var decoded = Spec.Format.IsDebezium ? ChangingSources.Declare(Spec, []) : Spec;
        (_format, _decoder, _batch) = (decoded.Format, EventDecoder.Create(decoded, null), new EventBatch(EventDecoder.ColumnsOf(decoded)));
        _decoder.Units = new EpochUnits(EventDecoder.ColumnsOf(decoded));
        _primaryKey = [.. _batch.Columns.IntersectBy(Spec.Rules.PrimaryKey, column => column.Name, StringComparer.OrdinalIgnoreCase)];
        _unseen = [.. Enumerable.Range(0, Spec.Columns.Count)];
    }

    /// <summary>What messages call it.</summary>
    public string Owner { get; }

    /// <summary>Its format, columns and keys.</summary>
    public StreamSpec Spec { get; }

    /// <summary>The field of each column, at the top level of an event.</summary>
    public IEnumerable<string> Fields => Spec.Columns.Select(column => column.Path[0]);

    /// <summary>The fields for which no event so far had a value.</summary>
    public IEnumerable<string> UnseenFields => Fields.Except(Fields.Where((_, column) => !_unseen.Contains(column)));

    /// <summary>Why an event would be a dead letter; null if it can be read.</summary>
    public string? Check(ReadOnlySpan<byte> body) => _format.Rows is null ? Decode(body) : CheckChange(body.ToArray());

    private string? CheckChange(byte[] body) => EventBodies.Parts(body, _format)
        .Select(record => record.Fault ?? Decode(record.Body.Span)).FirstOrDefault(fault => fault is not (null or RowChanges.Truncate));

    private string? Decode(ReadOnlySpan<byte> body)
    {
        _batch.Discard();
        if (_decoder.Decode(body, _batch) is { } fault) return fault;
        foreach (var column in _primaryKey)
        {
            if (!column.IsValid(0)) return $"the event has no value for '{column.Name}', which is in the primary key";
        }

        for (var i = _unseen.Count - 1; i >= 0; i--)
        {
            if (_batch.Column(_unseen[i]).IsValid(0)) _unseen.RemoveAt(i);
        }

        return null;
    }
}
