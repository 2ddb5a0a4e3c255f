using System.Globalization;
using System.Text.Json;

namespace Pipeline.Api;

/// <summary>Reads a JSON object field by field and gathers every fault with its JSON pointer instead of stopping at the first.
/// Fields are declared in a <see cref="SpecTable"/> and read by <see cref="Read{T}"/>; the other methods declare a field where it is read.
/// Call <see cref="End"/> when all known fields are read: it reports those that are left over.</summary>
public sealed class SpecReader
{
    private static readonly JsonElement Nothing = JsonSerializer.SerializeToElement(new Dictionary<string, string>());

    private readonly JsonElement _element;
    private readonly string _pointer;
    private readonly List<SpecFault> _faults;
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);

    private SpecReader(JsonElement element, string pointer, List<SpecFault> faults) => (_element, _pointer, _faults) = (element, pointer, faults);

    /// <summary>Starts at the top of a document, which must be an object.</summary>
    /// <exception cref="SpecException">The document is not an object.</exception>
    public static SpecReader Open(JsonElement root, List<SpecFault> faults)
    {
        if (root.ValueKind != JsonValueKind.Object)
            throw new SpecException("", $"A spec must be a JSON object; got {SpecValue.Kind(root)}.");
        var reader = new SpecReader(root, "", faults);
        reader.Text("$schema"); // Editors want it; it says nothing to us.
        return reader;
    }

    /// <summary>Adds a fault about the field <paramref name="name"/>, or about the object itself if that is null.</summary>
    public void Fault(string? name, string detail) =>
        _faults.Add(new SpecFault(name is null ? _pointer : $"{_pointer}/{Escape(name)}", detail));

    /// <summary>Adds a fault about an entry of the array <paramref name="name"/>.</summary>
    public void Fault(string name, int index, string detail) =>
        _faults.Add(new SpecFault(string.Create(CultureInfo.InvariantCulture, $"{_pointer}/{Escape(name)}/{index}"), detail));

    /// <summary>Adds a fault that the JSON Schema tells as well.</summary>
    internal void Refuse(string name, string detail, bool escaped = false) =>
        _faults.Add(new SpecFault($"{_pointer}/{(escaped ? name : Escape(name))}", detail) { IsStructural = true });

    /// <summary>The object itself, for those who read it by other means.</summary>
    internal JsonElement Element => _element;

    /// <summary>A field that another reads.</summary>
    internal void PassOver(string name) => _known.Add(name);

    /// <summary>Reads a field.</summary>
    /// <param name="field">The field, as its table declares it.</param>
    /// <param name="name">Its name in this object, where the writer chooses names.</param>
    public T Read<T>(SpecField<T> field, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(field);
        return field.Read(this, name ?? field.Name);
    }

    /// <summary>A text of 1 to <paramref name="maxLength"/> characters; null where it is absent or faulty.</summary>
    public string? Text(string name, bool required = false, int maxLength = 1_000, string? about = null) => Read(Declare().Text(name, about, required, maxLength));

    /// <summary>A text, or an array of texts that are its lines.</summary>
    public string? Lines(string name, bool required = false, int maxLength = 100_000, string? about = null) => Read(Declare().Lines(name, about, required, maxLength));

    /// <summary>One of a few words; null where it is absent or faulty.</summary>
    public string? Choice(string name, IReadOnlyCollection<string> words, bool required = false, string? about = null) => Read(Declare().Choice(name, words, about, required));

    /// <summary>One of a few words, and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public string Choice(string name, IReadOnlyCollection<string> words, string otherwise, string about) => Read(Declare().Choice(name, words, otherwise, about));

    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>; null where it is absent or faulty.</summary>
    public long? Integer(string name, long min, long max, bool required = false, string? about = null) => Read(Declare().Integer(name, min, max, about, required));

    /// <summary>A whole number from <paramref name="min"/> to <paramref name="max"/>, and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public long Integer(string name, long min, long max, long otherwise, string about) => Read(Declare().Integer(name, min, max, otherwise, about));

    /// <summary>A finite number from <paramref name="min"/> to <paramref name="max"/>; null where it is absent or faulty.</summary>
    public double? Number(string name, double min, double max, bool required = false, string? about = null) => Read(Declare().Number(name, min, max, about, required));

    /// <summary>A finite number from <paramref name="min"/> to <paramref name="max"/>, and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public double Number(string name, double min, double max, double otherwise, string about) => Read(Declare().Number(name, min, max, otherwise, about));

    /// <summary>A size such as <c>"64MB"</c>, or a number of bytes; null where it is absent or faulty.</summary>
    public long? Size(string name, long min, long max, string? about = null) => Read(Declare().Size(name, min, max, about));

    /// <summary>A size such as <c>"64MB"</c>, or a number of bytes, and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public long Size(string name, long min, long max, long otherwise, string about) => Read(Declare().Size(name, min, max, otherwise, about));

    /// <summary>A duration such as <c>"30s"</c> (see <see cref="Duration"/>); null where it is absent or faulty.</summary>
    public TimeSpan? Time(string name, TimeSpan min, TimeSpan max, string? about = null) => Read(Declare().Time(name, min, max, about));

    /// <summary>A duration such as <c>"30s"</c> (see <see cref="Duration"/>), and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public TimeSpan Time(string name, TimeSpan min, TimeSpan max, TimeSpan otherwise, string about) => Read(Declare().Time(name, min, max, otherwise, about));

    /// <summary>True or false; null where it is absent or faulty.</summary>
    public bool? Flag(string name, string? about = null) => Read(Declare().Flag(name, about));

    /// <summary>True or false, and <paramref name="otherwise"/> where it is absent or faulty.</summary>
    public bool Flag(string name, bool otherwise, string about) => Read(Declare().Flag(name, otherwise, about));

    /// <summary>An array of texts, none twice; empty where it is absent or faulty.</summary>
    public IReadOnlyList<string> Texts(string name, int maxCount = 100, string? about = null) => Read(Declare().Texts(name, about, maxCount));

    /// <summary>An object whose values are texts, in its own order; empty where it is absent or faulty.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> TextMap(string name, bool required = false, int maxCount = 100, string? about = null) =>
        Read(Declare().TextMap(name, about, required, maxCount));

    /// <summary>The names of all fields, in the document's order.</summary>
    public IReadOnlyList<string> Names => [.. _element.EnumerateObject().Select(p => p.Name)];

    /// <summary>Whether the field is there and is not null. It does not count as read.</summary>
    public bool Has(string name) => _element.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null;

    /// <summary>Those of <paramref name="names"/>, of which the object should have one, that it has. They do not count as read.</summary>
    public IReadOnlyList<string> Which(IReadOnlyCollection<string> names) => [.. names.Where(name => _element.TryGetProperty(name, out _))];

    /// <summary>Whether a field is there and holds an object.</summary>
    public bool IsObject(string name) => _element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Object;

    /// <summary>An object within this one; null where it is absent or faulty.</summary>
    /// <param name="name">The field.</param>
    /// <param name="required">Whether its absence is a fault.</param>
    /// <param name="shorthand">The field that a text or number in the object's place stands for; null where none may.</param>
    /// <param name="about">What the field means.</param>
    public SpecReader? Section(string name, bool required = false, string? shorthand = null, string? about = null) =>
        Read(Declare().Section(name, SpecTable.Anything, about, required, shorthand));

    /// <summary>An object within this one; an empty one where it is absent or faulty, so that what is missing in it is told too.</summary>
    public SpecReader SectionOrEmpty(string name, string? about = null) => Read(Declare().SectionOrEmpty(name, SpecTable.Anything, about));

    /// <summary>An array of objects; empty where it is absent or faulty.</summary>
    /// <param name="name">The field.</param>
    /// <param name="required">Whether its absence is a fault.</param>
    /// <param name="maxCount">How many there may be.</param>
    /// <param name="shorthand">The field that a text or number in an object's place stands for; null where none may.</param>
    /// <param name="about">What the field means.</param>
    public IReadOnlyList<SpecReader> Sections(string name, int maxCount = 100, bool required = false, string? shorthand = null, string? about = null) =>
        Read(Declare().Sections(name, SpecTable.Anything, about, maxCount, required, shorthand));

    /// <summary>Reports the fields that nobody asked for, each with the nearest known one.</summary>
    public void End()
    {
        foreach (var property in _element.EnumerateObject().Where(p => !_known.Contains(p.Name)))
            Refuse(property.Name, $"Unknown field '{property.Name}'.{NearestName.Hint(property.Name, _known.Where(k => k[0] != '$'))}");
    }

    internal SpecReader? ReadObject(string name, bool required, string? shorthand) =>
        Find(name, required) is not { } value ? null
            : Open(value, $"{_pointer}/{Escape(name)}", shorthand) ?? new SpecValue(this, name, value).Wrong<SpecReader>("an object");

    internal SpecReader ReadObjectOrEmpty(string name) => ReadObject(name, required: false, shorthand: null) ?? new SpecReader(Nothing, $"{_pointer}/{Escape(name)}", _faults);

    internal IReadOnlyList<SpecReader> ReadObjects(string name, int maxCount, bool required, string? shorthand)
    {
        if (Find(name, required) is not { } value)
            return [];
        if (value.ValueKind != JsonValueKind.Array)
            return new SpecValue(this, name, value).Wrong<IReadOnlyList<SpecReader>>("an array of objects") ?? [];
        if (value.GetArrayLength() > maxCount)
        {
            Refuse(name, $"Must have at most {maxCount} entries; got {value.GetArrayLength()}.");
            return [];
        }
        var sections = new List<SpecReader>();
        foreach (var (index, entry) in value.EnumerateArray().Index())
        {
            var place = string.Create(CultureInfo.InvariantCulture, $"{Escape(name)}/{index}");
            if (Open(entry, $"{_pointer}/{place}", shorthand) is { } section)
                sections.Add(section);
            else
                Refuse(place, $"Must be an object; got {SpecValue.Kind(entry)}.", escaped: true);
        }
        return sections;
    }

    /// <summary>The value of a field, which counts as read; null where it is absent, which is a fault if it is required.</summary>
    internal JsonElement? Find(string name, bool required)
    {
        _known.Add(name);
        if (Has(name))
            return _element.GetProperty(name);
        if (required)
            Refuse(name, $"The field '{name}' is missing.");
        return null;
    }

    internal static string Escape(string name) =>
        name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);

    // A field that is declared where it is read belongs to no table that others see.
    private static SpecTable Declare() => new();

    private SpecReader? Open(JsonElement value, string pointer, string? shorthand)
    {
        if (value.ValueKind == JsonValueKind.Object)
            return new SpecReader(value, pointer, _faults);
        return shorthand is not null && value.ValueKind is (JsonValueKind.String or JsonValueKind.Number)
            ? new SpecReader(JsonSerializer.SerializeToElement(new Dictionary<string, JsonElement> { [shorthand] = value }), pointer, _faults)
            : null;
    }
}
