using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>A prepared statement. Its parameters are replaced by literals when it is bound.</summary>
internal sealed class Statement
{
    private const int MaxParameters = ushort.MaxValue;

    private readonly SqlTokenList _sql;
    private readonly int[] _types;

    // The client decodes the rows of every run by the columns that it was told of.
    private IReadOnlyList<PgColumn>? _columns;

    /// <param name="sql">The statement.</param>
    /// <param name="types">The OIDs of its first parameters; 0 leaves one to the query.</param>
    public Statement(SqlTokenList sql, IReadOnlyList<int> types)
    {
        _sql = sql;
        var count = Enumerable.Range(0, sql.Count).Select(ParameterAt).DefaultIfEmpty().Max();
        _types = [.. types.Select(oid => oid == Literals.UnknownOid ? 0 : oid), .. new int[Math.Max(0, count - types.Count)]];
    }

    /// <summary>The OIDs of the parameters; 0 where neither the client nor the statement has decided one.</summary>
    public IReadOnlyList<int> ParameterTypes => _types;

    /// <summary>About its bytes in memory.</summary>
    public long Size => _sql.Size + (4L * _types.Length);

    /// <summary>Infers the types of its parameters, and returns its columns; null if it returns no rows.</summary>
    public async Task<IReadOnlyList<PgColumn>?> DescribeAsync(Session session, CancellationToken ct)
    {
        await InferAsync(session, ct);
        if (_sql.Word(0) == "FETCH") return (await Cursors.FindAsync(_sql, session, ct)).Columns;
        if (!StatementKinds.IsQuery(_sql) && !StatementKinds.HasReturning(_sql)) return null;
        return _columns = await session.DescribeAsync(With([.. _types.Select(oid => Literals.Of(oid, null, isBinary: false))]), ct);
    }

    /// <summary>The statement with values in place of its parameters.</summary>
    /// <param name="formats">Of the values: none for text, one for all, or one each. 1 is binary.</param>
    /// <param name="values">The values.</param>
    /// <param name="session">The session.</param>
    /// <param name="ct">Cancels the inference of types.</param>
    public async Task<SqlTokenList> BindAsync(
        IReadOnlyList<short> formats, IReadOnlyList<byte[]?> values, Session session, CancellationToken ct)
    {
        if (values.Count != _types.Length || (formats.Count > 1 && formats.Count != values.Count))
            throw PgException.Protocol($"The statement has {_types.Length} parameters, but got {values.Count} values.");
        // Text needs no type, as a string takes that of its place. But DuckDB's dialect would apply the offset of a local time.
        var needTypes = values.Where((value, i) => value is not null && _types[i] == 0
            && (Portal.IsBinaryAt(formats, i) || (!session.Settings.IsPostgres && Literals.HasOffset(value))));
        if (needTypes.Any()) await InferAsync(session, ct);
        var encoding = session.Settings.Style.Encoding;
        return With([.. values.Select((value, i) => Literals.Of(_types[i], value, Portal.IsBinaryAt(formats, i), encoding))]);
    }

    /// <summary>Makes the portal that runs the bound statement.</summary>
    public Portal CreatePortal(SqlTokenList bound, IReadOnlyList<short> resultFormats)
    {
        if (bound.Word(0) == "FETCH") return new FetchPortal(bound, resultFormats);
        if (StatementKinds.HasReturning(bound)) return new ReturningPortal(bound, resultFormats, _columns);
        return StatementKinds.IsQuery(bound) ? new QueryPortal(bound, resultFormats, _columns) : new CommandPortal(bound);
    }

    private async Task InferAsync(Session session, CancellationToken ct)
    {
        if (!_types.Contains(0)) return;
        TakeTypesOfCasts();
        var sql = _sql.Word(0) == "DECLARE" ? Cursors.QueryOf(_sql) : _sql;
        if (!_types.Contains(0) || !(StatementKinds.IsQuery(sql) || StatementKinds.ChangesRows(sql))) return;
        var inferred = await session.InferAsync(sql, [.. _types.Select(oid => PgType.All.GetValueOrDefault(oid)?.DuckDb ?? "")], ct);
        foreach (var (index, type) in inferred.Take(_types.Length).Index())
        {
            if (_types[index] == 0 && type.Length > 0) _types[index] = PgType.Of(DuckDbType.Parse(type)).Oid;
        }
    }

    // DuckDB's names do not tell these types from others.
    private void TakeTypesOfCasts()
    {
        for (var i = 0; i < _sql.Count; i++)
        {
            if (ParameterAt(i) is not (> 0 and var number) || _types[number - 1] != 0 || !_sql.IsCast(i + 1)) continue;
            if (_sql.Name(i + 3) is not (("oid" or "name" or "varchar" or "jsonb") and var name)) continue;
            var type = PgType.All.Values.First(known => known.Name == name);
            _types[number - 1] = _sql[i + 4] == "[" ? type.ArrayOid : type.Oid;
        }
    }

    private SqlTokenList With(IReadOnlyList<string> literals)
    {
        if (literals.Count == 0) return _sql;
        var (bound, length) = (_sql.Compact(), 0L);
        for (var i = 0; i < bound.Count; i++)
        {
            if (ParameterAt(i) is not (> 0 and var number)) continue;
            // The blanks keep a literal from joining its neighbours, as a prefix or as an escaped quote.
            bound[i] = $" {literals[number - 1]} ";
            if ((length += bound[i].Length) > Connection.MaxMessageBytes)
                throw new PgException(SqlState.LimitExceeded, "The parameters are too large. Send large data with COPY FROM STDIN.");
        }

        return bound;
    }

    private int ParameterAt(int index) => _sql[index] is not ['$', >= '0' and <= '9', ..] ? 0
        : int.TryParse(_sql[index].AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n is > 0 and <= MaxParameters
            ? n : throw new PgException(SqlState.UnknownParameter, $"Parameters are $1 to ${MaxParameters}.");
}
