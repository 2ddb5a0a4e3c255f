namespace Pipeline.Streams;

/// <summary>The spec field <c>properties</c>: columns that are read from beside the body of an event.</summary>
internal sealed class PropertyFields(SpecTable table)
{
    private const int MaxCount = 50;
    private const string NameAbout = "The property: partition-key, x-opt-kafka-key, x-opt-kafka-timestamp, or a header's name.";

    private static readonly SpecTable s_typed = new();
    private static readonly SpecField<string?> s_name = s_typed.Text("name", NameAbout, required: true);
    private static readonly SpecField<string?> s_type = s_typed.Text(
        "type", $"The type: {PropertyValues.TypeNames}. Binary numbers are big-endian, as Kafka's serializers write them.", maxLength: 40);

    private static readonly SpecTable s_map = new();
    private static readonly SpecField<SpecReader?> s_entry = s_map.OfAnyName().Section("property", s_typed, shorthand: "name");

    private readonly SpecField<SpecReader?> _properties = table.Section(
        "properties", s_map, "Columns read from event properties: maps each name to a property, or to a property's name and type.");

    /// <summary>Reads the columns.</summary>
    /// <param name="reader">The source's object.</param>
    /// <param name="taken">The names of the other columns.</param>
    public IReadOnlyList<PropertyColumn> Read(SpecReader reader, IEnumerable<string> taken)
    {
        var columns = new List<PropertyColumn>();
        if (reader.Read(_properties) is not { } section)
            return columns;
        if (section.Names.Count > MaxCount)
            reader.Fault("properties", $"Must have at most {MaxCount} entries; got {section.Names.Count}.");
        var others = taken.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var name in section.Names.Take(MaxCount))
        {
            if (name.Length is 0 or > 100 || name.Any(char.IsControl))
                reader.Fault("properties", "A column name must be 1 to 100 characters without control characters.");
            if (others.Contains(name))
                reader.Fault("properties", $"A column '{name}' already exists. Rename the property's column.");
            if (columns.Exists(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
                reader.Fault("properties", $"'{name}' is listed twice; SQL names are case-insensitive.");
            if (!section.Has(name))
                section.Fault(name, "Specify a property's name.");
            if (section.Read(s_entry, name) is not { } entry)
                continue;
            var property = entry.Read(s_name) ?? "";
            columns.Add(new PropertyColumn(name, property, ReadType(entry, property)));
            entry.End();
        }

        return columns;
    }

    private static PropertyType ReadType(SpecReader entry, string property)
    {
        if (entry.Read(s_type) is not { } text)
            return property == EventProperties.KafkaTimestamp ? PropertyType.Timestamp : PropertyType.Varchar;
        if (text.All(char.IsAsciiLetter) && Enum.TryParse<PropertyType>(text, ignoreCase: true, out var type))
            return type;
        entry.Fault("type", $"'{text}' is not a property type. Use {PropertyValues.TypeNames}.");
        return PropertyType.Varchar;
    }
}

/// <summary>A column that is read from an event property.</summary>
/// <param name="Name">Its name in the query.</param>
/// <param name="Property">The property.</param>
/// <param name="Type">How the property's value is read.</param>
internal sealed record PropertyColumn(string Name, string Property, PropertyType Type)
{
    /// <summary>The column as the query sees it.</summary>
    public StreamColumn ToColumn() => new(Name, PropertyValues.SchemaOf(Name, Type).SqlType, []);
}
