using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>A type of values in specs.</summary>
/// <param name="Schema">Makes its JSON Schema.</param>
/// <param name="Read">Reads a value, or tells what is wrong with it and gives null.</param>
internal sealed record SpecType<T>(Func<JsonObject> Schema, Func<SpecValue, T> Read);

/// <summary>The types of values without parts of their own.</summary>
internal static partial class SpecTypes
{
    /// <summary>Where a value's schema has what the field's description is to say too: bounds that a schema has no word for.</summary>
    public const string Note = "$comment";

    private const string SizePattern = @"^\s*([0-9]+\.?[0-9]*|\.[0-9]+)\s*([kKmMgGtT]?[iI]?[bB]|[kKmMgGtT])?\s*$";

    private const string TimePattern = @"^[0-9]{1,12}\s*(ms|s|m|h|d)$";

    private const string CronPattern = @"^\s*(@\S+|\S+(\s+\S+)+)\s*$";

    private static readonly string[] Units = ["B", "KB", "MB", "GB", "TB"];

    /// <summary>A text of 1 to <paramref name="maxLength"/> characters.</summary>
    public static SpecType<string?> Text(int maxLength) => new(
        () => new() { ["type"] = "string", ["minLength"] = 1, ["maxLength"] = maxLength },
        value => value.Json.ValueKind == JsonValueKind.String ? ReadText(value, maxLength) : value.Wrong<string>("a string"));

    private static string? ReadText(SpecValue value, int maxLength)
    {
        var text = value.Json.GetString()!;
        if (text.Length == 0)
            return value.Refuse<string>("Must not be empty.");
        return text.Length <= maxLength || text.EnumerateRunes().Count() <= maxLength ? text
            : value.Refuse<string>($"Must be at most {maxLength:N0} characters; got {text.Length:N0}.");
    }

    /// <summary>A cron expression, as far as its form tells one: several fields, or a word such as <c>@daily</c>.</summary>
    public static SpecType<string?> Cron(int maxLength) => new(
        () => new() { ["type"] = "string", ["maxLength"] = maxLength, ["pattern"] = CronPattern },
        value => IsCron(value.Json) ? ReadText(value, maxLength) : value.Refuse<string>(
            "Must be a cron expression (minute hour day month weekday) such as \"0 6 * * *\", or @hourly, @daily, @weekly or @monthly."));

    /// <summary>Whether a value has the form of a cron expression.</summary>
    public static bool IsCron(JsonElement json) => json.ValueKind == JsonValueKind.String && CronForm().IsMatch(json.GetString()!);

    /// <summary>A text, or an array of texts that are its lines.</summary>
    public static SpecType<string?> Lines(int maxLength) => new(
        () => new()
        {
            ["type"] = new JsonArray("string", "array"),
            ["minLength"] = 1,
            ["maxLength"] = maxLength,
            ["items"] = new JsonObject { ["type"] = "string" },
            ["contains"] = new JsonObject { ["pattern"] = @"\S" },
        },
        value =>
        {
            if (value.Json.ValueKind == JsonValueKind.String)
                return ReadText(value, maxLength);
            if (value.Json.ValueKind != JsonValueKind.Array || value.Json.EnumerateArray().Any(line => line.ValueKind != JsonValueKind.String))
                return value.Wrong<string>("a string or an array of strings, one per line");
            var text = string.Join('\n', value.Json.EnumerateArray().Select(line => line.GetString()));
            if (string.IsNullOrWhiteSpace(text))
                return value.Refuse<string>("Must not be empty.");
            return text.Length <= maxLength ? text
                : value.Fault<string>($"Must be at most {maxLength:N0} characters; got {text.Length:N0}.");
        });

    /// <summary>One of a few words.</summary>
    public static SpecType<string?> Choice(IReadOnlyCollection<string> words) => new(
        () => new() { ["type"] = "string", ["enum"] = Array(words) },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.String)
                return value.Wrong<string>("a string");
            var text = value.Json.GetString()!;
            return words.Contains(text, StringComparer.Ordinal) ? text
                : value.Refuse<string>($"'{SpecValue.Shorten(text)}' is not one of: {string.Join(", ", words)}.{NearestName.Hint(SpecValue.Shorten(text), words)}");
        });

    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>.</summary>
    public static SpecType<T?> Integer<T>(T min, T max)
        where T : struct, IBinaryInteger<T> => new(
        () => new() { ["type"] = "integer", ["minimum"] = long.CreateChecked(min), ["maximum"] = long.CreateChecked(max) },
        value =>
        {
            if (!IsInteger(value.Json, out var number))
                return value.Wrong<T?>("an integer");
            return number >= long.CreateChecked(min) && number <= long.CreateChecked(max) ? T.CreateChecked(number)
                : value.Refuse<T?>(string.Create(CultureInfo.InvariantCulture, $"Must be between {min} and {max}; got {number}."));
        });

    /// <summary>A whole number from 1 to <paramref name="max"/>, or "auto", which gives <see cref="SpecTable.Auto"/>.</summary>
    public static SpecType<int?> CountOrAuto(int max) => new(
        () => new() { ["type"] = new JsonArray("integer", "string"), ["minimum"] = 1, ["maximum"] = max, ["pattern"] = "^auto$" },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.String) return Integer(1, max).Read(value);
            return value.Json.ValueEquals("auto") ? SpecTable.Auto : value.Wrong<int?>("an integer or 'auto'");
        });

    /// <summary>A finite number from <paramref name="min"/> to <paramref name="max"/>.</summary>
    public static SpecType<double?> Number(double min, double max) => new(
        () => new() { ["type"] = "number", ["minimum"] = min, ["maximum"] = max },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.Number || !value.Json.TryGetDouble(out var number) || !double.IsFinite(number))
                return value.Wrong<double?>("a number");
            return number >= min && number <= max ? number
                : value.Refuse<double?>(string.Create(CultureInfo.InvariantCulture, $"Must be between {min} and {max}; got {number}."));
        });

    /// <summary>A size such as <c>"64MB"</c>, or a number of bytes.</summary>
    public static SpecType<long?> Size(long min, long max) => new(
        // Bounds hold for a number of bytes; of a text they can only be told.
        () => new()
        {
            ["type"] = new JsonArray("string", "integer"),
            ["pattern"] = SizePattern,
            ["minimum"] = min,
            ["maximum"] = max,
            [Note] = $"A size in bytes, or with a unit such as 64MB: {SizeText(min)} to {SizeText(max)}.",
        },
        value =>
        {
            var isText = value.Json.ValueKind == JsonValueKind.String;
            if (!(isText ? ByteSize.TryParse(value.Json.GetString()!, out var bytes) : IsInteger(value.Json, out bytes)))
                return value.Wrong<long?>("a size such as \"64MB\"");
            if (bytes >= min && bytes <= max)
                return bytes;
            var detail = $"Must be between {ByteSize.Format(min)} and {ByteSize.Format(max)}; got {ByteSize.Format(bytes)}.";
            return isText ? value.Fault<long?>(detail) : value.Refuse<long?>(detail);
        });

    /// <summary>A size as people write it, in the largest unit that divides it.</summary>
    public static string SizeText(long bytes)
    {
        var unit = 0;
        for (; unit < 4 && bytes > 0 && bytes % 1024 == 0; unit++)
            bytes /= 1024;
        return string.Create(CultureInfo.InvariantCulture, $"{bytes}{Units[unit]}");
    }

    /// <summary>A duration such as <c>"30s"</c> (see <see cref="Duration"/>).</summary>
    public static SpecType<TimeSpan?> Time(TimeSpan min, TimeSpan max) => new(
        () => new()
        {
            ["type"] = "string",
            ["pattern"] = TimePattern,
            [Note] = $"An integer followed by ms, s, m, h or d: {Duration.Format(min)} to {Duration.Format(max)}.",
        },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.String || !Duration.TryParse(value.Json.GetString()!, out var time))
                return value.Wrong<TimeSpan?>("a duration such as \"500ms\", \"30s\", \"5m\", \"2h\" or \"1d\"");
            return time >= min && time <= max ? time
                : value.Fault<TimeSpan?>(
                    $"Must be between {Duration.Format(min)} and {Duration.Format(max)}; got {Duration.Format(time)}.");
        });

    /// <summary>True or false.</summary>
    public static SpecType<bool?> Flag { get; } = new(
        () => new() { ["type"] = "boolean" },
        value => value.Json.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.Json.GetBoolean() : value.Wrong<bool?>("true or false"));

    /// <summary>An array of strings, which may repeat.</summary>
    public static SpecType<IReadOnlyList<string>?> Strings(int maxCount) => new(
        () => new() { ["type"] = "array", ["items"] = new JsonObject { ["type"] = "string" }, ["maxItems"] = maxCount },
        value => ReadStrings(value, maxCount));

    /// <summary>An array of texts, none twice.</summary>
    public static SpecType<IReadOnlyList<string>?> Texts(int maxCount) => new(
        () => new()
        {
            ["type"] = "array",
            ["items"] = new JsonObject { ["type"] = "string" },
            ["maxItems"] = maxCount,
            ["uniqueItems"] = true,
        },
        value =>
        {
            if (ReadStrings(value, maxCount) is not { } texts)
                return null;
            return texts.GroupBy(t => t, StringComparer.OrdinalIgnoreCase).FirstOrDefault(g => g.Count() > 1) is { } twice
                ? value.Fault<IReadOnlyList<string>>($"'{twice.Key}' is listed twice.") : texts;
        });

    /// <summary>An array of numbers from <paramref name="min"/> to <paramref name="max"/>, or a word, which gives an empty one.</summary>
    public static SpecType<IReadOnlyList<double>?> Numbers(double min, double max, string word, int maxCount) => new(
        () => new()
        {
            ["type"] = new JsonArray("string", "array"),
            ["pattern"] = $"^{word}$",
            ["items"] = new JsonObject { ["type"] = "number", ["minimum"] = min, ["maximum"] = max },
            ["minItems"] = 1,
            ["maxItems"] = maxCount,
        },
        value =>
        {
            if (value.Json.ValueKind == JsonValueKind.String)
                return value.Json.GetString() == word ? [] : value.Refuse<IReadOnlyList<double>>(
                    $"Must be '{word}' or an array of numbers; got '{SpecValue.Shorten(value.Json.GetString()!)}'.");
            if (value.Json.ValueKind != JsonValueKind.Array || value.Json.GetArrayLength() == 0 || value.Json.EnumerateArray().Any(e => e.ValueKind != JsonValueKind.Number))
                return value.Wrong<IReadOnlyList<double>>($"'{word}' or an array of numbers");
            if (value.Json.GetArrayLength() > maxCount)
                return value.Refuse<IReadOnlyList<double>>($"Must have at most {maxCount} entries; got {value.Json.GetArrayLength()}.");
            var numbers = value.Json.EnumerateArray().Select(e => e.TryGetDouble(out var number) ? number : double.NaN).ToList();
            return numbers.TrueForAll(n => n >= min && n <= max) ? numbers
                : value.Refuse<IReadOnlyList<double>>(string.Create(CultureInfo.InvariantCulture,
                    $"Must be between {min} and {max}; got {numbers.Find(n => !(n >= min && n <= max))}."));
        });

    /// <summary>An object whose values are texts, in its own order.</summary>
    public static SpecType<IReadOnlyList<KeyValuePair<string, string>>?> TextMap(int minCount, int maxCount) => new(
        () =>
        {
            var schema = new JsonObject
            {
                ["type"] = "object",
                ["additionalProperties"] = new JsonObject { ["type"] = "string", ["minLength"] = 1 },
                ["maxProperties"] = maxCount,
            };
            if (minCount > 0)
                schema["minProperties"] = minCount;
            return schema;
        },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.Object)
                return value.Wrong<IReadOnlyList<KeyValuePair<string, string>>>("an object");
            var map = new List<KeyValuePair<string, string>>();
            var entries = 0;
            foreach (var property in value.Json.EnumerateObject())
            {
                entries++;
                if (property.Value.ValueKind == JsonValueKind.String && property.Value.GetString() is { Length: > 0 } text)
                    map.Add(new(property.Name, text));
                else
                    value.RefuseEntry(property.Name, $"Must be a non-empty string; got {SpecValue.Kind(property.Value)}.");
            }
            if (entries < minCount)
                value.Refuse<string>("Must have at least one entry.");
            if (map.Count > maxCount)
                value.Refuse<string>($"Must have at most {maxCount} entries; got {map.Count}.");
            return map;
        });

    /// <summary>An object whose values are plain ones, or lists of them, in its own order.</summary>
    public static SpecType<IReadOnlyList<KeyValuePair<string, JsonElement>>?> Values(int maxCount) => new(
        () => new()
        {
            ["type"] = "object",
            ["additionalProperties"] = new JsonObject { ["type"] = Array(["string", "number", "boolean", "null", "array"]) },
            ["maxProperties"] = maxCount,
        },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.Object)
                return value.Wrong<IReadOnlyList<KeyValuePair<string, JsonElement>>>("an object");
            foreach (var property in value.Json.EnumerateObject().Where(p => p.Value.ValueKind == JsonValueKind.Object))
                value.RefuseEntry(property.Name, "Must be a string, a number, true, false, null, or an array of these; got an object.");
            var map = value.Json.EnumerateObject().Where(p => p.Value.ValueKind != JsonValueKind.Object).Select(p => KeyValuePair.Create(p.Name, p.Value)).ToList();
            return map.Count <= maxCount ? map
                : value.Refuse<IReadOnlyList<KeyValuePair<string, JsonElement>>>($"Must have at most {maxCount} entries; got {map.Count}.");
        });

    /// <summary>An object whose values are datasets, in its own order: their names, or objects that also say which version is meant.</summary>
    public static SpecType<IReadOnlyList<KeyValuePair<string, DatasetVersion>>?> Datasets(int maxCount) => new(
        () => new()
        {
            ["type"] = "object",
            ["additionalProperties"] = new JsonObject
            {
                ["type"] = new JsonArray("string", "object"),
                ["minLength"] = 1,
                ["properties"] = new JsonObject
                {
                    ["dataset"] = new JsonObject { ["type"] = "string", ["minLength"] = 1, ["description"] = "The dataset's name." },
                    ["version"] = new JsonObject { ["type"] = "integer", ["minimum"] = 0, ["description"] = "The dataset version. Default: the latest." },
                    ["asOf"] = new JsonObject { ["type"] = "string", ["description"] = "A date or time (ISO 8601, UTC): the latest version as of that time." },
                    ["incremental"] = new JsonObject
                    {
                        ["type"] = new JsonArray("boolean", "string"),
                        ["description"] = "Reads only the rows added since the last successful run. A string names the position, "
                            + "which true stores under the job's name.",
                    },
                    ["workflow"] = new JsonObject
                    {
                        ["type"] = "string",
                        ["description"] = "Set by a workflow, so that another's step of the same name does not take this one's position.",
                    },
                },
                ["required"] = new JsonArray("dataset"),
                ["additionalProperties"] = false,
            },
            ["maxProperties"] = maxCount,
        },
        value =>
        {
            if (value.Json.ValueKind != JsonValueKind.Object)
                return value.Wrong<IReadOnlyList<KeyValuePair<string, DatasetVersion>>>("an object");
            var map = new List<KeyValuePair<string, DatasetVersion>>();
            foreach (var property in value.Json.EnumerateObject())
            {
                if (ReadDataset(property.Value) is var (dataset, fault) && dataset is not null)
                    map.Add(new(property.Name, dataset));
                else
                    value.RefuseEntry(property.Name, fault);
            }
            if (map.Count > maxCount)
                value.Refuse<string>($"Must have at most {maxCount} entries; got {map.Count}.");
            return map;
        });

    private static (DatasetVersion? Dataset, string Fault) ReadDataset(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.String && json.GetString() is { Length: > 0 } name)
            return (new DatasetVersion(name), "");
        if (json.ValueKind != JsonValueKind.Object)
            return (null, $"Must be a non-empty string, or an object with 'dataset'; got {SpecValue.Kind(json)}.");
        if (json.EnumerateObject().FirstOrDefault(p => p.Name is not ("dataset" or "version" or "asOf" or "incremental" or "workflow"))
            is { Value.ValueKind: not JsonValueKind.Undefined } other)
            return (null,
                $"Unknown field '{SpecValue.Shorten(other.Name)}'; a table has the fields dataset, version, asOf and incremental.");
        if (!json.TryGetProperty("dataset", out var dataset) || dataset.ValueKind != JsonValueKind.String || dataset.GetString()!.Length == 0)
            return (null, "The field 'dataset' must name a dataset.");
        if (json.TryGetProperty("incremental", out var incremental) && incremental.ValueKind != JsonValueKind.False)
        {
            var checkpoint = incremental.ValueKind == JsonValueKind.String ? incremental.GetString()! : "";
            var workflow = json.TryGetProperty("workflow", out var owner) ? owner.ToString() : "";
            return incremental.ValueKind != JsonValueKind.True && checkpoint.Length is < 1 or > 100
                ? (null, "The field 'incremental' must be true, false, or a name of 1 to 100 characters.")
                : json.TryGetProperty("version", out _) || json.TryGetProperty("asOf", out _)
                    ? (null, "An incremental table reads up to the latest version. Remove 'version' or 'asOf'.")
                    : (new DatasetVersion(dataset.GetString()!) { Checkpoint = checkpoint, Workflow = workflow }, "");
        }

        long number = 0;
        if (json.TryGetProperty("version", out var version) && (!IsInteger(version, out number) || number < 0))
            return (null, "The field 'version' must be a non-negative integer.");
        DateTimeOffset at = default;
        if (json.TryGetProperty("asOf", out var asOf)
            && !(asOf.ValueKind == JsonValueKind.String && DateTimeOffset.TryParse(asOf.GetString(), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out at) && asOf.GetString() is [_, _, _, _, '-', ..]))
            return (null, "The field 'asOf' must be a date or time such as \"2026-12-01\" or \"2026-12-01T08:00:00Z\".");
        return version.ValueKind != JsonValueKind.Undefined && asOf.ValueKind != JsonValueKind.Undefined
            ? (null, "Specify either 'version' or 'asOf', not both.")
            : (new DatasetVersion(dataset.GetString()!, version.ValueKind == JsonValueKind.Undefined ? null : number, asOf.ValueKind == JsonValueKind.Undefined ? null : at), "");
    }

    public static JsonArray Array(IEnumerable<string> words) => [.. words.Select(w => (JsonNode?)w)];

    private static IReadOnlyList<string>? ReadStrings(SpecValue value, int maxCount)
    {
        if (value.Json.ValueKind != JsonValueKind.Array || value.Json.EnumerateArray().Any(e => e.ValueKind != JsonValueKind.String))
            return value.Wrong<IReadOnlyList<string>>("an array of strings");
        var texts = value.Json.EnumerateArray().Select(e => e.GetString()!).ToList();
        return texts.Count > maxCount
            ? value.Refuse<IReadOnlyList<string>>($"Must have at most {maxCount} entries; got {texts.Count}.") : texts;
    }

    // JSON does not tell 1000 and 1e3 apart, nor do people.
    private static bool IsInteger(JsonElement value, out long number)
    {
        number = 0;
        if (value.ValueKind != JsonValueKind.Number)
            return false;
        if (value.TryGetInt64(out number))
            return true;
        if (!value.TryGetDecimal(out var whole) || whole != decimal.Truncate(whole) || whole is < long.MinValue or > long.MaxValue)
            return false;
        number = (long)whole;
        return true;
    }

    [GeneratedRegex(CronPattern)]
    private static partial Regex CronForm();
}
