using Apache.Arrow;

namespace Pipeline.Gateway;

/// <summary>A way to send rows.</summary>
internal interface IRowEncoder
{
    /// <summary>Gives what writes a row of a batch as one message.</summary>
    ValueWriter For(RecordBatch batch, IReadOnlyList<PgColumn> columns);
}

/// <summary>Sends rows as DataRow messages.</summary>
internal class DataRowEncoder(Func<int, bool> isBinary, TextStyle style) : IRowEncoder
{
    public ValueWriter For(RecordBatch batch, IReadOnlyList<PgColumn> columns)
    {
        var text = new TextValues(style);
        var fields = batch.Arrays.Select((values, i) =>
            (values, isBinary(i) ? BinaryValues.Of(values, columns[i].Type, style) : text.Of(values, columns[i].Type))).ToArray();
        return (to, row) =>
        {
            Begin(to).Int16(fields.Length);
            foreach (var (values, write) in fields) BinaryValues.WriteField(to, values, row, write);
            to.End();
        };
    }

    public virtual MessageWriter Begin(MessageWriter to) => to.Begin('D');
}
