using System.Globalization;

namespace Pipeline.Gateway;

/// <summary>A prepared statement. Its parameters are replaced by literals when it is bound.</summary>
internal sealed class Statement
{
    private const int MaxParameters = ushort.MaxValue;
    private const int MaxBoundLength = 1 << 20;

    // What a token takes beside its characters.
    private const int TokenBytes = 48;

    private readonly SqlTokenList _sql;

    /// <param name="sql">The statement.</param>
    /// <param name="types">The OIDs of its first parameters; 0 leaves one to the query.</param>
    public Statement(SqlTokenList sql, IReadOnlyList<int> types)
    {
        _sql = sql;
        var count = Enumerable.Range(0, sql.Count).Select(ParameterAt).DefaultIfEmpty().Max();
        ParameterTypes = [.. types, .. new int[Math.Max(0, count - types.Count)]];
        Size = SizeOf(sql) + (4L * ParameterTypes.Count);
    }

    public IReadOnlyList<int> ParameterTypes { get; }

    /// <summary>About its bytes in memory.</summary>
    public long Size { get; }

    /// <summary>The columns that the client was told of, by which it decodes the rows of every run.</summary>
    public IReadOnlyList<PgColumn>? Columns { get; private set; }

    /// <summary>Its columns; null if it returns no rows.</summary>
    public async Task<IReadOnlyList<PgColumn>?> DescribeAsync(Session session, CancellationToken ct) => !Dialect.ReturnsRows(_sql) ? null
        : Columns = await session.DescribeAsync(With([.. ParameterTypes.Select(oid => Literals.Of(oid, null, isBinary: false))]), ct);

    /// <summary>Binds it.</summary>
    /// <param name="formats">Of the values: none for text, one for all, or one each. 1 is binary.</param>
    /// <param name="values">The values.</param>
    /// <param name="resultFormats">The same for the result's columns.</param>
    public Portal Bind(IReadOnlyList<short> formats, IReadOnlyList<byte[]?> values, IReadOnlyList<short> resultFormats)
    {
        if (values.Count != ParameterTypes.Count || (formats.Count > 1 && formats.Count != values.Count))
            throw PgException.Protocol($"The statement has {ParameterTypes.Count} parameters, but got {values.Count} values.");
        if (formats.Concat(resultFormats).Any(format => format is not (0 or 1))) throw PgException.Protocol("A format must be 0 or 1.");
        var sql = With([.. values.Select((value, i) => Literals.Of(ParameterTypes[i], value, Portal.IsBinaryAt(formats, i)))]);
        return new Portal(sql, resultFormats, Columns) { Size = SizeOf(sql) };
    }

    private static long SizeOf(SqlTokenList sql) => (2L * sql.ToString().Length) + ((long)TokenBytes * sql.Count);

    private SqlTokenList With(IReadOnlyList<string> literals)
    {
        var (bound, length) = (_sql.Compact(), 0L);
        for (var i = 0; i < bound.Count; i++)
        {
            if (ParameterAt(i) is not (> 0 and var number)) continue;
            // The blanks keep a literal from joining its neighbours, as a prefix or as an escaped quote.
            bound[i] = $" {literals[number - 1]} ";
            if ((length += bound[i].Length) > MaxBoundLength)
                throw new PgException(SqlState.LimitExceeded, "The parameters are too large. Upload large data as a file.");
        }

        return Dialect.WithPostgresLiterals(bound);
    }

    private int ParameterAt(int index) => _sql[index] is not ['$', >= '0' and <= '9', ..] ? 0
        : int.TryParse(_sql[index].AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n is > 0 and <= MaxParameters
            ? n : throw new PgException(SqlState.UnknownParameter, $"Parameters are $1 to ${MaxParameters}.");
}
