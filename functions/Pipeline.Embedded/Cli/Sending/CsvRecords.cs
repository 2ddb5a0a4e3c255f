using System.Text;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Reads CSV record by record, and keeps each record's text, which is what is sent. The first line shows the separator.</summary>
internal sealed class CsvRecords(TextReader reader)
{
    private string? _separator;

    /// <summary>The next record's text, without its line break; null at the end.</summary>
    public async ValueTask<string?> ReadAsync(CancellationToken cancellationToken)
    {
        if (await reader.ReadLineAsync(cancellationToken) is not { } line) return null;
        _separator ??= $"{CsvQuoting.DetectSeparator(line)}";
        if (!line.Contains('"', StringComparison.Ordinal)) return line;
        var (record, quoting) = (new StringBuilder(), new CsvQuoting(_separator));
        while (true)
        {
            record.Append(line);
            foreach (var next in line) quoting.Advance(next);
            // A line break within quotes is part of a value.
            if (!quoting.IsOpen || await reader.ReadLineAsync(cancellationToken) is not { } more) return record.ToString();
            line = $"\n{more}";
        }
    }

    /// <summary>The values of a record that was read.</summary>
    public List<string> Fields(string record) => CsvQuoting.Split(record, _separator?[0] ?? ',');
}
