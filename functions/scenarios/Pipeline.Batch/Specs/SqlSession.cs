using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>What the table names of a statement depend on. The client holds it, and sends it with each statement.</summary>
/// <param name="SearchPath">The schemas in which names without one are looked for; null for <c>public</c>.</param>
/// <param name="Database">What three-part names start with; null for the default.</param>
/// <param name="Id">The owner of temporary tables; null if there can be none.</param>
internal sealed record SqlSession(IReadOnlyList<string>? SearchPath = null, string? Database = null, string? Id = null)
{
    public const string SearchPathField = "searchPath";
    public const string IdField = "session";

    /// <summary>The statement that drops a session's temporary tables.</summary>
    public const string Discard = "DISCARD TEMP";

    public static SqlSession None { get; } = new();

    /// <summary>The schema of its temporary tables; null without an id.</summary>
    public string? TemporarySchema => Id is null ? null : SchemaNames.TemporaryOf(Id);

    public static string NewId() => Guid.NewGuid().ToString("n");

    public static bool IsId(string id) => id.Length == 32 && id.All(char.IsAsciiHexDigit);

    /// <summary>Whether a statement creates or drops something temporary, and so needs an id.</summary>
    public static bool NeedsId(WriteStatement? statement) => statement is not null && (statement.IsTemporary
        || SqlNames.Same((statement as SchemaStatement)?.Schema ?? SchemaNames.PrefixOf(statement.Target) ?? "", SchemaNames.Temporary));

    /// <summary>Sets the fields of a spec.</summary>
    public void WriteTo(JsonObject spec)
    {
        if (SearchPath is not null) spec[SearchPathField] = new JsonArray([.. SearchPath.Select(schema => (JsonNode)schema)]);
        if (Id is not null) spec[IdField] = Id;
    }

    /// <summary>Its fields in a kind of document.</summary>
    internal sealed class Fields(SpecTable table)
    {
        private readonly SpecField<IReadOnlyList<string>> _searchPath = table.Strings(SearchPathField,
            "The schemas in which table names without one are looked for. New tables go to the first that exists. Default: public.");

        private readonly SpecField<string?> _id = table.Text(IdField,
            "32 random hex digits. Statements with the same value share temporary tables, until DISCARD TEMP drops them.");

        public SqlSession Read(SpecReader reader)
        {
            var searchPath = reader.Read(_searchPath);
            var id = reader.Read(_id);
            if (id is not null && !IsId(id)) reader.Fault(IdField, "Must be 32 hex digits.");
            return new SqlSession(reader.Has(SearchPathField) ? searchPath : null, Id: id);
        }
    }
}
