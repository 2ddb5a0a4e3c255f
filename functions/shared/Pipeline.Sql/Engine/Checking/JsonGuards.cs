using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Pipeline.Sql;

/// <summary>
/// Macros that shadow the JSON functions in which DuckDB recurses once per level of its input, and check the input first. Extraction,
/// validation, serialization and casts other than to VARIANT do not recurse, and run unchecked at full speed.
/// </summary>
internal static class JsonGuards
{
    private const string Value = SplitNames.Prefix + "check_json";
    private const string Structure = SplitNames.Prefix + "check_structure";
    private const string Zoned = SplitNames.Prefix + "zoned_structure";

    // Macros have no variable arguments.
    private const int MaxPatches = 32;

    private static readonly string[] s_transforms = ["json_transform", "json_transform_strict", "from_json", "from_json_strict"];

    // json_group_structure is a built-in macro over json_structure. U& starts a name with escapes.
    private static readonly SearchValues<string> s_signs = SearchValues.Create(
        ["json_structure", "json_group_structure", "json_contains", "json_merge_patch", "U&", .. s_transforms],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a statement may call a guarded function.</summary>
    public static bool Concern(string sql) => sql.AsSpan().ContainsAny(s_signs);

    /// <summary>Registers the functions that the macros call.</summary>
    public static void AddFunctions(DuckDbSession session)
    {
        JsonDepthFunction.Register(session.Native, Value);
        session.AddFunction(Structure, CheckStructure);
        session.AddFunction(Zoned, structure => JsonTimestamps.WithZones(CheckStructure(structure)));
    }

    /// <summary>The statements that create the macros.</summary>
    public static string Statements() => string.Join(' ', [
        Macro("json_structure", [1]),
        Macro("json_contains", [2]),
        Macro("json_merge_patch", Enumerable.Range(2, MaxPatches - 1)),
        .. s_transforms.Select(Transform),
    ]);

    // The second call only gives the type.
    private static string Transform(string name) => $"CREATE OR REPLACE MACRO {name}(x, s) AS cast_to_type("
        + $"{SizeGuards.Unguarded($"{name}(x, {Zoned}(s))")}, {SizeGuards.Unguarded($"{name}('null', {Structure}(s))")});";

    private static string Macro(string name, IEnumerable<int> arities)
    {
        var overloads = arities.Select(arity => Enumerable.Range(0, arity).Select(i => $"x{i}").ToList()).Select(parameters =>
            $"({string.Join(", ", parameters)}) AS "
            + SizeGuards.Unguarded($"{name}({string.Join(", ", parameters.Select(p => $"{Value}({p})"))})"));
        return $"CREATE OR REPLACE MACRO {name}{string.Join(", ", overloads)};";
    }

    // A structure is a constant that names types. DuckDB cannot fill a VARIANT from it, but would bind casts to that type.
    private static string CheckStructure(string structure)
    {
        var json = Encoding.UTF8.GetBytes(structure);
        if (JsonDepthScanner.IsTooDeep(json)) throw new FormatException($"The JSON structure is {Nesting.TooDeep}. Use a flatter one.");
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { AllowTrailingCommas = true });
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.String && reader.GetString() is { } type
                && (type.Contains("variant", StringComparison.OrdinalIgnoreCase) || type.Contains('&', StringComparison.Ordinal)))
                throw new FormatException("VARIANT is not allowed in a JSON structure. Use JSON.");
        }

        return structure;
    }
}
