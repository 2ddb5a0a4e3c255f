using System.Text.Json.Serialization;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>A work unit of a module: a line of JSON, and behind it the bytes that the module reads from standard input.</summary>
/// <param name="Module">The name of the module's file.</param>
/// <param name="Arguments">What the module is called with.</param>
/// <param name="Columns">The columns of its output.</param>
/// <param name="Seconds">How long it may run.</param>
internal sealed record ModuleUnit(string Module, IReadOnlyList<string> Arguments, IReadOnlyList<ModuleColumn> Columns, double Seconds)
{
    /// <summary>The nanoseconds by which its clock is ahead. Left out if 0, as older clients refuse unknown fields.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ClockOffset { get; init; }

    /// <summary>Standard input, and behind it the content of <see cref="ModuleFiles.Mates"/>.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<byte> Input { get; init; }

    [JsonIgnore]
    public ReadOnlyMemory<byte> StandardInput => Files?.Mates is { } mates ? Input[..mates.Offset] : Input;

    /// <summary>Its files. Left out where there are none, as clients of version 1 refuse unknown fields.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModuleFiles? Files { get; init; }

    public byte[] Write() => [.. UnitJson.Write(this), (byte)'\n', .. Input.Span];

    /// <exception cref="InvalidDataException">The bytes are no such unit.</exception>
    public static ModuleUnit Parse(ReadOnlyMemory<byte> bytes)
    {
        var end = bytes.Span.IndexOf((byte)'\n');
        if (end < 0)
            throw new InvalidDataException("The work unit is corrupt: its first line is not terminated.");
        var unit = UnitJson.Read<ModuleUnit>(bytes.Span[..end], "work unit") with { Input = bytes[(end + 1)..] };
        return unit.Files?.Mates is { } mates && (uint)mates.Offset > unit.Input.Length
            ? throw new InvalidDataException("The work unit is corrupt: its mates begin after its end.")
            : unit;
    }
}
