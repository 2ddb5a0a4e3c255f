using System.Text.Json.Nodes;

namespace Pipeline.Api;

/// <summary>A field that an object of a spec may have: its name, what it takes and what it means.</summary>
public abstract class SpecField
{
    private protected SpecField(string name, string? about, bool required) => (Name, About, Required) = (name, about, required);

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>What it means, in a sentence or two.</summary>
    public string? About { get; }

    /// <summary>Whether its absence is a fault.</summary>
    public bool Required { get; }

    /// <summary>What holds where it is absent, as a document would say it.</summary>
    internal JsonNode? Default { get; init; }

    /// <summary>The schema of a value without parts of its own; null for objects and arrays of objects.</summary>
    internal Func<JsonObject>? Value { get; init; }

    /// <summary>The fields of the object that it holds, or of each object of its array.</summary>
    internal SpecTable? Parts { get; init; }

    /// <summary>How many objects its array may have; null where it is no array of objects.</summary>
    internal int? MaxCount { get; init; }

    /// <summary>The field of the object that a text or number in the object's place stands for.</summary>
    internal string? Shorthand { get; init; }

    /// <summary>Whether an absent object is read as an empty one: then it may be absent only if it needs no field.</summary>
    internal bool EmptyWhereAbsent { get; init; }
}

/// <summary>A field whose value is read as <typeparamref name="T"/>.</summary>
public sealed class SpecField<T> : SpecField
{
    private readonly Func<SpecReader, string, T> _read;

    internal SpecField(string name, string? about, bool required, Func<SpecReader, string, T> read)
        : base(name, about, required) => _read = read;

    internal T Read(SpecReader reader, string name) => _read(reader, name);
}
