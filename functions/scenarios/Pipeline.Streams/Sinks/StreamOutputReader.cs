using System.Globalization;
using System.Runtime.CompilerServices;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Reads the rows of a sink's outputs, in confined sessions.</summary>
public sealed class StreamOutputReader : IDisposable
{
    private const int PageRows = 10_000;
    private const string Table = "output";

    private readonly DuckDbSessionOptions _options = new();

    /// <summary>Opens a confined session in which the output is the table <c>output</c>: its rows in order, under the result's stored names.</summary>
    internal DuckDbSession Open(StreamOutput output)
    {
        var session = DuckDbSession.Rent(_options);
        session.AddTable(new TableSchema(Table, ParquetCarrier.WithStoredNames(output.Columns)), [new ParquetFile(output.File)]);
        session.Confine();
        return session;
    }

    /// <summary>The rows in order, each a JSON array of the values in the columns' order; NaN and infinities are strings.</summary>
    public async IAsyncEnumerable<string> ReadAsync(StreamOutput output, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(output);
        using var opened = Open(output);
        for (var first = 0L; first < output.Rows; first += PageRows)
        {
            var sql = string.Create(CultureInfo.InvariantCulture, $"SELECT * FROM {Table} OFFSET {first}");
            var page = await opened.ReadRowsAsync(sql, output.Columns, PageRows, cancellationToken);
            foreach (var row in page.Rows)
                yield return row;
        }
    }

    /// <summary>Does nothing, as it keeps no session.</summary>
    public void Dispose()
    {
    }
}
