using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>
/// Prepares a catalog query for its translation. Some columns of the catalogs have types that DuckDB lacks, and that are printed
/// otherwise than they are compared: <c>pg_type.typreceive</c> equals an OID, but shows a name.
/// </summary>
internal sealed class CatalogRewriter
{
    private readonly SqlTokenList _sql;
    private readonly SqlTokenList _result;
    private readonly SelectLists _lists;
    private readonly HashSet<string> _charColumns = [];
    private readonly HashSet<string> _vectorColumns = [];
    private readonly Stack<int> _open = [];

    public CatalogRewriter(SqlTokenList query, SessionSettings settings)
    {
        _sql = query.Compact();
        _result = query.Compact();
        _lists = new SelectLists(_sql);
        for (var i = 0; i < _sql.Count; i++) Rewrite(i);
        Sql = _sql.Word(0) == "SHOW" ? Show(settings) : _result.ToString();
    }

    /// <summary>The query, still in PostgreSQL's dialect.</summary>
    public string Sql { get; }

    /// <summary>Whether a token is the name of a type such as <c>regclass</c>.</summary>
    public static bool IsObjectType(SqlTokenList sql, int i) =>
        sql.Name(i) is "regclass" or "regtype" or "regproc" or "regnamespace" && !sql.IsString(i);

    /// <summary>A column of the result, with its type in PostgreSQL. asyncpg and psqlODBC decode their own queries by it.</summary>
    public PgColumn WithCatalogType(PgColumn column)
    {
        if (column.Type == PgType.Text && _charColumns.Contains(column.Name)) return column with { Type = PgType.Char };
        if (column.Type.Element == PgType.Int2 && _vectorColumns.Contains(column.Name)) return column with { Type = PgType.Int2Vector };
        var hasOids = column.Type.Element == PgType.Int8 && column.Name.EndsWith("oids", StringComparison.Ordinal);
        return hasOids ? column with { Type = PgType.All[PgType.ObjectId.ArrayOid] } : column;
    }

    private string Show(SessionSettings settings)
    {
        var name = string.Concat(Enumerable.Range(1, _sql.Count - 1).Select(_sql.Name));
        if (name == "all") return "SELECT name, setting, short_desc AS description FROM pg_settings ORDER BY lower(name)";
        if (name == "transactionisolationlevel") name = "transaction_isolation";
        var spelling = settings.Values.Keys.FirstOrDefault(known => SqlNames.Same(known, name))
            ?? throw new PgException(SqlState.UnknownObject, $"There is no setting \"{name}\". To see a table's columns, use DESCRIBE.");
        return $"SELECT {SqlText.Literal(settings.Values[name])} AS {SqlText.Name(settings.IsPostgres ? spelling : name)}";
    }

    private void Rewrite(int i)
    {
        if (_sql.IsString(i)) return;
        var start = StartOfName(i);
        switch (_sql.Name(i))
        {
            case "(":
                _open.Push(i);
                break;
            case ")" when _open.TryPop(out var open) && _sql.Name(open - 1) is "to_regclass" or "to_regtype" or "to_regnamespace":
                if (IsShown(StartOfName(open - 1), i + 1)) _result[i] += $"::{_sql.Name(open - 1)["to_".Length..]}";
                break;
            case "pg_get_keywords" when _sql[i + 1] == "(":
                _result.Remove(i + 1, 2);
                break;
            case "typinput" or "typoutput" or "typreceive" or "typsend" when IsShown(start, i + 1):
                _result[i] += "::regproc";
                break;
            // These vectors count from 0.
            case "indkey" or "indoption" or "indclass" when _sql[i + 1] == "[":
                _result[i + 1] = "[1 + ";
                break;
            case "indkey" or "indoption" when !_sql.IsCast(i + 1) && IsShown(start, i + 1):
                _vectorColumns.Add(_sql.Name(_sql.Word(i + 1) == "AS" ? i + 2 : i));
                break;
            case "indkey" or "indoption" or "indclass" when IsShown(start, i + 1):
                _result[i] += "::regvector";
                break;
            case "typtype" or "typdelim" when _lists.StartsItem(start) && _sql.Word(i + 1) == "AS":
                _charColumns.Add(_sql.Name(i + 2));
                break;
            case var _ when IsObjectType(_sql, i) && _sql.IsCast(start - 2):
                RewriteObjectCast(operand: start - 3, type: i);
                break;
            case var _ when IsObjectType(_sql, i) && _sql.Word(start - 4) == "CAST" && _sql.IsString(start - 2) && _sql[i + 1] == ")":
                if (IsShown(start - 4, i + 2, depth: 1)) _result[i + 1] += $"::{_sql[i]}";
                break;
        }
    }

    // The cast turns a name into an OID, and an OID into a name. Here are the places that need the other one.
    private void RewriteObjectCast(int operand, int type)
    {
        var other = type + 1;
        while (_sql[other] is "=" or "!" or "<" or ">") other++;
        var isComparedWithOid = other > type + 1 && _sql.IsString(other) && _sql.IsCast(other + 1);
        var isCastToOid = _sql.IsCast(type + 1) && _sql.Name(type + 3) == "oid";
        if (_sql.Name(type) == "regclass" && (isComparedWithOid || isCastToOid)) _result[type] = "regclassin";
        else if (_sql[type + 1] == "[" || (isComparedWithOid && !_sql.IsString(operand))) _result[type] = "oid";
        else if (_sql.IsString(operand) && IsShown(operand, type + 1)) _result[type] += $"::{_sql[type]}";
    }

    private int StartOfName(int i)
    {
        const int MaxQualifiers = 3;
        for (var count = 0; count < MaxQualifiers && _sql[i - 1] == "."; count++) i -= 2;
        return i;
    }

    // Whether an expression is cast to text, or is a column of the result.
    private bool IsShown(int start, int end, int depth = 0)
    {
        if (_sql.IsCast(end)) return _sql.Name(_sql[end + 3] == "." ? end + 4 : end + 2) is "text" or "varchar" or "name";
        return _open.Count == depth && (_lists.IsItem(start, end) || (_lists.StartsItem(start) && _sql.Word(end) == "AS"));
    }
}
