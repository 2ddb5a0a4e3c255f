using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>The fields that an object of a spec may have, each declared once: name, type, bounds, default and meaning. Specs are read by it
/// (<see cref="SpecReader.Read{T}"/>), and their JSON Schema and its descriptions are written from it.</summary>
/// <param name="about">What the object is.</param>
public sealed class SpecTable(string? about = null)
{
    /// <summary>The value of a <see cref="CountOrAuto"/> that is left to the app.</summary>
    internal const int Auto = 0;

    private readonly List<SpecField> _fields = [];
    private readonly List<SpecCase> _cases = [];

    /// <summary>An object whose fields are declared nowhere: whoever reads it knows them.</summary>
    public static SpecTable Anything { get; } = new() { IsOpen = true };

    /// <summary>What the object is; null where its field says it.</summary>
    public string? About => about;

    /// <summary>The fields, in the order of the schema. One that takes an object or a plain value is there twice.</summary>
    public IReadOnlyList<SpecField> Fields => _fields;

    /// <summary>Fields that an object has only where it says something else as well.</summary>
    internal IReadOnlyList<SpecCase> Cases => _cases;

    /// <summary>Fields under names of the writer's own choice; none where the object has only declared names.</summary>
    internal SpecTable? Entries { get; private set; }

    /// <summary>Whether anything is allowed: what reads the object declares no fields.</summary>
    internal bool IsOpen { get; init; }

    /// <summary>A name for such objects in the schema, where they may hold others of their sort.</summary>
    internal string? Definition { get; init; }

    /// <summary>Starts the table of a whole document.</summary>
    public static SpecTable OfDocument(string about)
    {
        var table = new SpecTable(about);
        table.Text("$schema", "The URL of this schema, for editors.");
        return table;
    }

    /// <summary>The fields that an object has where a field holds one of some words.</summary>
    public SpecTable When(SpecField field, params IReadOnlyList<string> words)
    {
        var then = new SpecTable();
        _cases.Add(new SpecCase(field, words, then));
        return then;
    }

    /// <summary>The fields of an object that has <paramref name="name"/>. Objects have exactly one of the names that are declared so.</summary>
    internal void Alternative(string name, SpecTable fields) => _cases.Add(new SpecCase(null, [name], fields));

    /// <summary>Declares that all fields have names of the writer's own choice, and gives the table for what each may hold.</summary>
    internal SpecTable OfAnyName() => Entries = new SpecTable();

    /// <summary>A text of 1 to <paramref name="maxLength"/> characters.</summary>
    public SpecField<string?> Text(string name, string? about = null, bool required = false, int maxLength = 1_000) =>
        Value(name, SpecTypes.Text(maxLength), about, required);

    /// <summary>A text that has the form of a cron expression.</summary>
    public SpecField<string?> Cron(string name, string? about = null, int maxLength = 100) => Value(name, SpecTypes.Cron(maxLength), about, required: false);

    /// <summary>A text, or an array of texts that are its lines.</summary>
    public SpecField<string?> Lines(string name, string? about = null, bool required = false, int maxLength = 100_000) =>
        Value(name, SpecTypes.Lines(maxLength), about, required);

    /// <summary>One of a few words.</summary>
    public SpecField<string?> Choice(string name, IReadOnlyCollection<string> words, string? about = null, bool required = false) =>
        Value(name, SpecTypes.Choice(words), about, required);

    /// <summary>One of a few words, and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<string> Choice(string name, IReadOnlyCollection<string> words, string otherwise, string? about)
    {
        var type = SpecTypes.Choice(words);
        return Value(name, type.Schema, value => type.Read(value) ?? otherwise, otherwise, about, required: false, otherwise);
    }

    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>.</summary>
    public SpecField<T?> Integer<T>(string name, T min, T max, string? about = null, bool required = false)
        where T : struct, IBinaryInteger<T> => Value(name, SpecTypes.Integer(min, max), about, required);

    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>, and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<T> Integer<T>(string name, T min, T max, T otherwise, string? about)
        where T : struct, IBinaryInteger<T> => Value(name, SpecTypes.Integer(min, max), otherwise, long.CreateChecked(otherwise), about);

    /// <summary>A whole number from 1 to <paramref name="max"/>, or "auto"; 1 by default.</summary>
    internal SpecField<int> CountOrAuto(string name, int max, string about) => Value(name, SpecTypes.CountOrAuto(max), 1, 1L, about);

    /// <summary>A finite number from <paramref name="min"/> to <paramref name="max"/>.</summary>
    public SpecField<double?> Number(string name, double min, double max, string? about = null, bool required = false) =>
        Value(name, SpecTypes.Number(min, max), about, required);

    /// <summary>A finite number from <paramref name="min"/> to <paramref name="max"/>, and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<double> Number(string name, double min, double max, double otherwise, string? about) =>
        Value(name, SpecTypes.Number(min, max), otherwise, otherwise, about);

    /// <summary>A size such as <c>"64MB"</c>, or a number of bytes.</summary>
    public SpecField<long?> Size(string name, long min, long max, string? about = null) => Value(name, SpecTypes.Size(min, max), about, required: false);

    /// <summary>A size such as <c>"64MB"</c>, or a number of bytes, and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<long> Size(string name, long min, long max, long otherwise, string? about) =>
        Value(name, SpecTypes.Size(min, max), otherwise, SpecTypes.SizeText(otherwise), about);

    /// <summary>A duration such as <c>"30s"</c> (see <see cref="Duration"/>).</summary>
    public SpecField<TimeSpan?> Time(string name, TimeSpan min, TimeSpan max, string? about = null) => Value(name, SpecTypes.Time(min, max), about, required: false);

    /// <summary>A duration such as <c>"30s"</c> (see <see cref="Duration"/>), and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<TimeSpan> Time(string name, TimeSpan min, TimeSpan max, TimeSpan otherwise, string? about) =>
        Value(name, SpecTypes.Time(min, max), otherwise, Duration.Format(otherwise), about);

    /// <summary>True or false.</summary>
    public SpecField<bool?> Flag(string name, string? about = null) => Value(name, SpecTypes.Flag, about, required: false);

    /// <summary>True or false, and <paramref name="otherwise"/> where the field is absent or faulty.</summary>
    public SpecField<bool> Flag(string name, bool otherwise, string? about) => Value(name, SpecTypes.Flag, otherwise, otherwise, about);

    /// <summary>An array of texts, none twice; empty where the field is absent or faulty.</summary>
    public SpecField<IReadOnlyList<string>> Texts(string name, string? about = null, int maxCount = 100)
    {
        var type = SpecTypes.Texts(maxCount);
        return Value(name, type.Schema, value => type.Read(value) ?? [], [], about, required: false);
    }

    /// <summary>An array of strings, which may repeat; empty where the field is absent or faulty.</summary>
    internal SpecField<IReadOnlyList<string>> Strings(string name, string about, int maxCount = 100, bool required = false)
    {
        var type = SpecTypes.Strings(maxCount);
        return Value(name, type.Schema, value => type.Read(value) ?? [], [], about, required);
    }

    /// <summary>An array of numbers from <paramref name="min"/> to <paramref name="max"/>, or a word, which gives an empty one.</summary>
    public SpecField<IReadOnlyList<double>?> Numbers(string name, double min, double max, string word, string? about = null, int maxCount = 100) =>
        Value(name, SpecTypes.Numbers(min, max, word, maxCount), about, required: false);

    /// <summary>An object whose values are texts, in its own order; empty where the field is absent or faulty.</summary>
    public SpecField<IReadOnlyList<KeyValuePair<string, string>>> TextMap(string name, string? about = null, bool required = false, int maxCount = 100)
    {
        var type = SpecTypes.TextMap(required ? 1 : 0, maxCount);
        return Value(name, type.Schema, value => type.Read(value) ?? [], [], about, required);
    }

    /// <summary>An object whose values are texts, numbers, true, false, null, or lists of these, in its own order; empty where the field is absent or faulty.</summary>
    public SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Values(string name, string? about = null, int maxCount = 100)
    {
        var type = SpecTypes.Values(maxCount);
        return Value(name, type.Schema, value => type.Read(value) ?? [], [], about, required: false);
    }

    /// <summary>An object whose values are datasets, each perhaps at one of its versions.</summary>
    public SpecField<IReadOnlyList<KeyValuePair<string, DatasetVersion>>> Datasets(string name, string? about = null, int maxCount = 100)
    {
        var type = SpecTypes.Datasets(maxCount);
        return Value(name, type.Schema, value => type.Read(value) ?? [], [], about, required: false);
    }

    /// <summary>An object; null where the field is absent or faulty.</summary>
    /// <param name="name">The field.</param>
    /// <param name="parts">The object's fields.</param>
    /// <param name="about">What the field means.</param>
    /// <param name="required">Whether its absence is a fault.</param>
    /// <param name="shorthand">The field that a text or number in the object's place stands for; null where none may.</param>
    public SpecField<SpecReader?> Section(string name, SpecTable parts, string? about = null, bool required = false, string? shorthand = null) =>
        Add(new SpecField<SpecReader?>(name, about, required, (reader, field) => reader.ReadObject(field, required, shorthand)) { Parts = parts, Shorthand = shorthand });

    /// <summary>An object; an empty one where the field is absent or faulty, so that what is missing in it is told too.</summary>
    public SpecField<SpecReader> SectionOrEmpty(string name, SpecTable parts, string? about = null) =>
        Add(new SpecField<SpecReader>(name, about, required: false, (reader, field) => reader.ReadObjectOrEmpty(field)) { Parts = parts, EmptyWhereAbsent = true });

    /// <summary>An array of objects; empty where the field is absent or faulty.</summary>
    /// <param name="name">The field.</param>
    /// <param name="parts">The fields of each object.</param>
    /// <param name="about">What the field means.</param>
    /// <param name="maxCount">How many there may be.</param>
    /// <param name="required">Whether its absence is a fault.</param>
    /// <param name="shorthand">The field that a text or number in an object's place stands for; null where none may.</param>
    public SpecField<IReadOnlyList<SpecReader>> Sections(string name, SpecTable parts, string? about = null, int maxCount = 100, bool required = false, string? shorthand = null) =>
        Add(new SpecField<IReadOnlyList<SpecReader>>(name, about, required, (reader, field) => reader.ReadObjects(field, maxCount, required, shorthand))
        {
            Parts = parts,
            MaxCount = maxCount,
            Shorthand = shorthand,
        });

    private SpecField<T?> Value<T>(string name, SpecType<T?> type, string? about, bool required) =>
        Value<T?>(name, type.Schema, type.Read, default, about, required);

    private SpecField<T> Value<T>(string name, SpecType<T?> type, T otherwise, JsonNode usual, string? about)
        where T : struct => Value(name, type.Schema, value => type.Read(value) ?? otherwise, otherwise, about, required: false, usual);

    private SpecField<T> Value<T>(string name, Func<JsonObject> schema, Func<SpecValue, T> read, T otherwise, string? about, bool required, JsonNode? usual = null) =>
        Add(new SpecField<T>(name, about, required, (reader, field) => reader.Find(field, required) is { } json ? read(new SpecValue(reader, field, json)) : otherwise)
        {
            Value = schema,
            Default = usual,
        });

    private SpecField<T> Add<T>(SpecField<T> field)
    {
        _fields.Add(field);
        return field;
    }
}

/// <summary>Fields that an object has under a condition.</summary>
/// <param name="Field">The field whose word decides; null where it is decided by which field there is.</param>
/// <param name="Words">The words of that field, or the name of the field that is there.</param>
/// <param name="Then">The fields.</param>
internal sealed record SpecCase(SpecField? Field, IReadOnlyList<string> Words, SpecTable Then);
