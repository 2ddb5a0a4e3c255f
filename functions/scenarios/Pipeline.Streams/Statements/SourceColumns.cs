using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Leaves in a lowered spec only the columns that its stream depends on. The others can then change without a replay, and their values
/// make no dead letters. A stream retains the columns that it has had, as long as its source does.
/// </summary>
/// <param name="query">The stream's query.</param>
/// <param name="hasUnnamed">Whether it takes columns without naming them, as a star does.</param>
/// <param name="expandsStars">Whether it then gets all columns, and not only those that it has had.</param>
internal sealed class SourceColumns(string query, bool hasUnnamed, bool expandsStars)
{
    private const string Field = "columns";

    // Every value fits it.
    private const string AnyType = "VARCHAR";

    /// <summary>Narrows all sources of a spec.</summary>
    /// <param name="spec">The lowered spec.</param>
    /// <param name="stored">The one that the stream has; null if it is new.</param>
    public void Narrow(JsonObject spec, JsonObject? stored)
    {
        NarrowSource(spec, stored);
        foreach (var (table, source) in spec["join"]?.AsObject() ?? [])
            NarrowSource(source!.AsObject(), stored?["join"]?[table]?.AsObject());
    }

    // Fields of CSV may be known by their position. The rows of Debezium without a key are known by all their values.
    private static bool NeedsAll(JsonObject source) => source["format"] switch
    {
        JsonObject options => options["csv"]?["header"]?.GetValueKind() != JsonValueKind.True,
        var format => JobNode.TextOf(format) == "csv" || (JobNode.TextOf(format) == "debezium" && !source.ContainsKey("primaryKey")),
    };

    // A type may be spelled in several ways.
    private static bool AreSame(JsonNode one, JsonNode other)
    {
        return Meaning(one) == Meaning(other);

        static (string? Type, string? Path) Meaning(JsonNode column) => column is JsonObject fields
            ? (TypeOf(fields["type"]), JobNode.TextOf(fields["path"])) : (TypeOf(column), null);
        static string? TypeOf(JsonNode? type) => EventColumnSchema.Read("", JobNode.TextOf(type) ?? "")?.SqlType;
    }

    private static bool IsInOptions(JsonObject source, string column)
    {
        JsonNode?[] lists = [source["partitionKey"], source["primaryKey"], source["pseudonyms"], source["deduplicate"]?["by"]];
        var time = JobNode.TextOf(source["eventTime"] is JsonObject section ? section["column"] : source["eventTime"]) ?? "";
        return SqlTokens.Mentions(time, column) || lists.OfType<JsonArray>().SelectMany(list => list).Select(JobNode.TextOf).Append(time)
            .Any(name => SqlNames.Same(name ?? "", column));
    }

    private void NarrowSource(JsonObject source, JsonObject? stored)
    {
        var had = stored?[Field]?.AsObject();
        // The side output has the late events whole.
        var takesAll = hasUnnamed || source["late"]?["dataset"] is not null;
        var needsAll = NeedsAll(source) || (takesAll && (expandsStars || had is null));
        var all = source[Field]!.AsObject();
        var kept = new JsonObject();
        foreach (var (name, column) in all)
        {
            var (isNeeded, before) = (needsAll || IsNamed(query, name) || IsInOptions(source, name), had?[name]);
            if (!isNeeded && before is null) continue;
            var stays = before is not null && (AreSame(before, column!) || (!isNeeded && !takesAll && JobNode.TextOf(before) == AnyType));
            kept[name] = (stays ? before! : column!).DeepClone();
        }

        // A spec needs a column.
        if (kept.Count == 0) kept[all.First().Key] = AnyType;
        source[Field] = kept;
    }

    // A name in backticks may be several tokens.
    public static bool IsNamed(string query, string column) =>
        SqlTokens.Mentions(query, column) || query.Contains($"`{column}`", StringComparison.OrdinalIgnoreCase);
}
