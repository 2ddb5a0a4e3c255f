using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The SQL definitions that a spec was lowered from.</summary>
/// <param name="Name">The materialized view or the sink.</param>
/// <param name="Sources">The sources that it reads.</param>
internal sealed record DefinedBy(string Name, IReadOnlyList<string> Sources)
{
    public const string Field = "definedBy";

    private static readonly SpecTable s_fields = new();
    private static readonly SpecField<string?> s_name = s_fields.Text("name", "The materialized view or the sink.", required: true);

    private static readonly SpecField<IReadOnlyList<string>> s_sources =
        s_fields.Texts("sources", "The sources that it reads. Their grants and policies apply to the stream.");

    private static readonly SpecField<SpecReader?> s_section = Declare(new SpecTable());

    public static SpecField<SpecReader?> Declare(SpecTable table) =>
        table.Section(Field, s_fields, "Set in the spec that a SQL statement lowers to.");

    /// <summary>That of a stored spec; null if it was not written in SQL.</summary>
    public static DefinedBy? Of(JsonElement spec) => Read(SpecReader.Open(spec, []));

    public static DefinedBy? Read(SpecReader spec)
    {
        if (spec.Read(s_section) is not { } section) return null;
        var read = new DefinedBy(section.Read(s_name) ?? "", section.Read(s_sources));
        section.End();
        if (!read.Sources.Append(read.Name).All(name => ObjectName.IsSegment(name))) spec.Fault(Field, "Must have valid dataset names.");
        return read;
    }

    /// <summary>A stream's use of data, with its sources.</summary>
    public static DataUse AddTo(DataUse use, DefinedBy? definition) => definition is null ? use : use with
    {
        Inputs = [.. use.Inputs.Union(definition.Sources.Select(DataUse.Dataset))],
        MainOutput = DataUse.Dataset(definition.Name),
    };

    public JsonObject ToJson() => new() { ["name"] = Name, ["sources"] = new JsonArray([.. Sources.Select(source => (JsonNode)source)]) };
}
