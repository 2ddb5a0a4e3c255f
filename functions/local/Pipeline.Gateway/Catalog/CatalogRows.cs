using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Gateway;

/// <summary>The rows of the base tables of <c>catalog.sql</c>, from the session and from the app's lists of schemas and tables.</summary>
internal sealed class CatalogRows(QueryApi api, SessionSettings settings, NamedObjects<Portal> portals)
{
    private const long FirstUserOid = 16_384;
    private const string Temporary = "pg_temp";

    // A client that draws its tree of tables sends dozens of queries at once.
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, long> _oids = [];
    private readonly HashSet<long> _takenOids = [];
    private IReadOnlyList<CatalogTable>? _tables;
    private IReadOnlyList<CatalogSchema>? _schemas;
    private long _listedAt;

    public void Invalidate()
    {
        _tables = null;
        _schemas = null;
    }

    /// <summary>Forgets lists that are too old for a new query.</summary>
    public void Expire()
    {
        if (Stopwatch.GetElapsedTime(_listedAt) >= s_maxAge) Invalidate();
    }

    /// <summary>The first schema of the search path that exists; null if none does.</summary>
    public async Task<string?> CurrentSchemaAsync(CancellationToken ct) =>
        settings.SearchPath.Intersect((await SchemasAsync(ct)).Select(schema => schema.Name)).FirstOrDefault();

    /// <summary>The rows of a definition that a query needs; null if it is no base table.</summary>
    public async Task<IEnumerable<object?[]>?> ReadAsync(string name, string query, CancellationToken ct) => name switch
    {
        "_session" => [[settings.User, settings.Database, SessionFunctions.Version]],
        "_settings" => settings.Values.Select(setting => new object[] { setting.Key, setting.Value }),
        "_cursors" => portals.Names.Where(portal => portal.Length > 0)
            .Select(portal => new object[] { portal, portals.Get(portal) is QueryPortal { IsHeld: true } }),
        "_types" => PgType.All.Values.Select(type => new object[]
        {
            type.Oid, type.Name, type.SqlName, (int)type.Length, $"{type.Category}", type.ArrayOid,
            type == PgType.Int2Vector ? 0 : type.Element?.Oid ?? 0,
        }),
        "_schemas" => Schemas(await SchemasAsync(ct)),
        "_relations" => Relations(await TablesAsync(ct)),
        "_columns" => (await TablesAsync(ct)).SelectMany(Columns),
        "_constraints" => (await TablesAsync(ct)).SelectMany(Constraints),
        "_privileges" => Privileges(
            await api.ListPrivilegesAsync(CatalogQueries.AsksAboutOthers(query, settings.User), ct), await TablesAsync(ct)),
        _ => null,
    };

    private async Task<IReadOnlyList<CatalogTable>> TablesAsync(CancellationToken ct) => _tables ??= Listed(await api.ListTablesAsync(ct));

    private async Task<IEnumerable<CatalogSchema>> SchemasAsync(CancellationToken ct)
    {
        _schemas ??= Listed(await api.ListSchemasAsync(ct));
        string[] system = api.HasTemporaryTables ? ["pg_catalog", "information_schema", Temporary] : ["pg_catalog", "information_schema"];
        return system.Select(name => new CatalogSchema(name, null)).UnionBy(_schemas, schema => schema.Name);
    }

    private T Listed<T>(T list)
    {
        if (_tables is null && _schemas is null) _listedAt = Stopwatch.GetTimestamp();
        return list;
    }

    private IEnumerable<object?[]> Schemas(IEnumerable<CatalogSchema> schemas)
    {
        var path = settings.SearchPath.ToList();
        foreach (var (name, comment, owner) in schemas)
            yield return [OidOfSchema(name), name, comment, path.Contains(name) ? path.IndexOf(name) : null, .. Role(owner)];
    }

    private IEnumerable<object?[]> Relations(IReadOnlyList<CatalogTable> tables)
    {
        var bySchema = tables.ToLookup(table => table.Schema);
        var visible = settings.SearchPath.Prepend(Temporary).SelectMany(schema => bySchema[schema]).DistinctBy(table => table.Table)
            .Select(table => table.Name).ToHashSet();
        return tables.Select(table => (object?[])
        [
            OidOf(table.Name), table.Table, table.Kind, table.Bytes, table.Query, OidOfSchema(table.Schema), table.Schema, table.Comment,
            visible.Contains(table.Name), table.Keys.Count > 0, table.Checks.Count, .. Role(table.Owner),
        ]);
    }

    private IEnumerable<object?[]> Privileges(IReadOnlyList<UserPrivileges> users, IReadOnlyList<CatalogTable> tables)
    {
        foreach (var (user, ofTables, ofSchemas) in users)
        {
            var temporary = tables.Where(table => table.Schema == Temporary && user == settings.User);
            List<(long Oid, Privilege Level)> levels =
            [
                (OidOfSchema("pg_catalog"), Privilege.Select),
                .. ofSchemas.Select(schema => (OidOfSchema(schema.Key), Enum.Parse<Privilege>(schema.Value, ignoreCase: true))),
                .. ofTables.Select(table => (OidOf(table.Key), Enum.Parse<Privilege>(table.Value, ignoreCase: true))),
                .. temporary.Select(table => (OidOf(table.Name), Privilege.All)),
            ];
            foreach (var holder in Role(user).Select(value => $"{value}").Distinct())
            {
                foreach (var (oid, level) in levels) yield return [holder, oid, (int)level];
            }
        }
    }

    // The OID and name of an owner. What has none is the app's.
    private object?[] Role(string? owner)
    {
        const long SessionRole = 10;
        var name = owner is null ? Sql.SchemaNames.Database : Sql.IdentityFunctions.NameOf(new Sql.Identity(owner));
        return [name == settings.User ? SessionRole : OidOf($"role/{name}"), name];
    }

    private IEnumerable<object?[]> Columns(CatalogTable table)
    {
        var details = table.Details.ToDictionary(detail => detail.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var (index, (name, type)) in table.Columns.Index())
        {
            var column = PgColumn.Of(name, ArrowColumns.TypeOf(type));
            var own = details.GetValueOrDefault(name);
            yield return
                [OidOf(table.Name), index + 1, name, column.Type.Oid, column.Modifier, own?.NotNull == true, own?.Default, own?.Comment];
        }
    }

    private IEnumerable<object?[]> Constraints(CatalogTable table)
    {
        foreach (var key in table.Keys)
        {
            var names = string.Join(", ", key.Columns.Select(SqlTokenList.QuoteIfNeeded));
            yield return Row(key.Name, key.IsPrimary ? "p" : "u", key.Columns, names);
        }

        foreach (var check in table.Checks) yield return Row(check.Name, "c", check.Columns, check.Condition);

        object?[] Row(string name, string letter, IEnumerable<string> columns, string body)
        {
            var numbers = columns.Select(column => table.Columns.TakeWhile(other => !SqlNames.Same(other.Name, column)).Count() + 1);
            return [OidOf($"{table.Name}/{name}"), OidOf(table.Name), name, letter, $"[{string.Join(',', numbers)}]", body];
        }
    }

    private long OidOfSchema(string name) => name switch
    {
        "pg_catalog" => 11,
        "public" => 2_200,
        "information_schema" => 13_000,
        _ => OidOf($"{name}/"),
    };

    // Clients keep OIDs between queries and connections, so they follow from the names.
    private long OidOf(string name)
    {
        if (_oids.TryGetValue(name, out var oid)) return oid;
        oid = FirstUserOid + (BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(name))) >> 2);
        while (!_takenOids.Add(oid)) oid++;
        return _oids[name] = oid;
    }
}
