using System.Text;
using Apache.Arrow;

namespace Pipeline.Gateway;

/// <summary>Sends the rows of a query as the data of COPY, one message for each row.</summary>
internal static class CopyOut
{
    /// <summary>Returns the number of rows.</summary>
    public static async Task<long> RunAsync(CopyToClient copy, Session session, ClientChannel client, CancellationToken ct)
    {
        using var rows = await session.QueryAsync(copy.Query, ct);
        var options = copy.Options;
        var zone = session.Settings.Style.Zone;
        var isAlwaysQuoted = options.Lists("FORCE_QUOTE", rows.Columns);
        options.WriteResponse(client.Out, 'H', rows.Columns.Count);
        if (options.Format == CopyFormat.Binary)
        {
            var encoder = new BinaryEncoder(new TextStyle(zone, options.Encoding));
            await rows.SendAsync(client, encoder, long.MaxValue, ct);
            encoder.Begin(client.Out).Int16(-1).End();
        }
        else
        {
            var encoder = new LineEncoder(options, zone, isAlwaysQuoted);
            if (options.HasHeader) encoder.WriteHeader(client.Out, rows.Columns);
            await rows.SendAsync(client, encoder, long.MaxValue, ct);
        }

        client.Out.Begin('c').End();
        return rows.Position;
    }

    // Clients expect the file's header in one message with the first row.
    private sealed class BinaryEncoder(TextStyle style) : DataRowEncoder(_ => true, style)
    {
        private bool _hasStarted;

        public override MessageWriter Begin(MessageWriter to)
        {
            to.Begin('d');
            if (!_hasStarted) to.Bytes(CopyOptions.Signature).Int32(0).Int32(0);
            _hasStarted = true;
            return to;
        }
    }

    private sealed class LineEncoder(CopyOptions options, SessionZone zone, bool[] isAlwaysQuoted) : IRowEncoder
    {
        private readonly byte[] _null = Encoding.UTF8.GetBytes(options.Null);
        private readonly byte[] _needQuotes = [(byte)options.Delimiter, (byte)options.Quote, (byte)'\r', (byte)'\n'];
        private readonly MessageWriter _value = new();

        public void WriteHeader(MessageWriter to, IReadOnlyList<PgColumn> columns) =>
            WriteLine(to, i => WriteValue(to, Encoding.UTF8.GetBytes(columns[i].Name), isQuoted: false));

        public ValueWriter For(RecordBatch batch, IReadOnlyList<PgColumn> columns)
        {
            var text = new TextValues(new TextStyle(zone, ClientEncoding.Utf8));
            var writers = batch.Arrays.Select((values, i) => text.Of(values, columns[i].Type)).ToArray();
            return (to, row) => WriteLine(to, i =>
            {
                if (batch.Column(i).IsNull(row))
                {
                    to.Bytes(_null);
                    return;
                }

                _value.Clear();
                writers[i](_value, row);
                WriteValue(to, _value.Written, isAlwaysQuoted[i]);
            });
        }

        private void WriteLine(MessageWriter to, Action<int> writeField)
        {
            var start = to.Begin('d').Length;
            for (var i = 0; i < isAlwaysQuoted.Length; i++)
            {
                if (i > 0) to.Byte(options.Delimiter);
                writeField(i);
            }

            to.Transcode(start, options.Encoding);
            to.Byte('\n').End();
        }

        private void WriteValue(MessageWriter to, ReadOnlySpan<byte> value, bool isQuoted)
        {
            var isEndMarker = isAlwaysQuoted.Length == 1 && value.SequenceEqual(@"\."u8);
            if (options.Format == CopyFormat.Text) WriteEscaped(to, value);
            else if (isQuoted || isEndMarker || value.ContainsAny(_needQuotes) || value.SequenceEqual(_null)) WriteQuoted(to, value);
            else to.Bytes(value);
        }

        private void WriteEscaped(MessageWriter to, ReadOnlySpan<byte> value)
        {
            foreach (char character in value)
            {
                if (character is >= '\b' and <= '\r') to.Byte('\\').Byte(TextCopyReader.EscapeLetters[character - '\b']);
                else if (character == '\\' || character == options.Delimiter) to.Byte('\\').Byte(character);
                else to.Byte(character);
            }
        }

        private void WriteQuoted(MessageWriter to, ReadOnlySpan<byte> value)
        {
            to.Byte(options.Quote);
            foreach (char character in value)
            {
                if (character == options.Quote || character == options.Escape) to.Byte(options.Escape);
                to.Byte(character);
            }

            to.Byte(options.Quote);
        }
    }
}
