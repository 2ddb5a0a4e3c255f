using System.Buffers;
using System.Text;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>A record of the input file, and the record at its position in the file of mates.</summary>
/// <param name="First">The record.</param>
/// <param name="Mate">Empty if the job has no mates.</param>
internal readonly record struct RecordPair(byte[] First, byte[] Mate);

/// <summary>The input of a work unit.</summary>
/// <param name="Input">Standard input.</param>
/// <param name="Mates">The second file; empty unless the module reads the mates from a file of their own.</param>
internal readonly record struct UnitInput(byte[] Input, byte[] Mates);

/// <summary>Collects one file's records into work units, and ends a unit only between records that do not belong together.</summary>
/// <param name="file">The file's name in messages.</param>
/// <param name="options">How the spec cuts the file.</param>
/// <param name="interleaves">Whether each mate follows its record, and not in a second file.</param>
internal sealed class RecordCutter(string file, RecordOptions options, bool interleaves)
{
    /// <summary>A unit that has reached this size takes no further group of records.</summary>
    public const int FullBytes = 8 << 20;

    private readonly ArrayBufferWriter<byte> _input = new();
    private readonly ArrayBufferWriter<byte> _mates = new();
    private byte[] _previous = [];
    private bool _previousIsSecondMate;
    private bool _hasNamedPairs;
    private int _inUnit;
    private long _inFile;

    private long Bytes => (long)_input.WrittenCount + _mates.WrittenCount;

    /// <summary>Adds a record. Returns the unit that has ended before the record, if one has.</summary>
    /// <exception cref="InvalidDataException">Records that belong together exceed the limit of a unit, or a line lacks its key.</exception>
    public UnitInput? Add(RecordPair pair)
    {
        var ended = !BelongsToPrevious(pair.First) && IsFull() ? Take() : (UnitInput?)null;
        _input.Write(pair.First);
        (interleaves ? _input : _mates).Write(pair.Mate);
        (_previous, _inUnit, _inFile) = (pair.First, _inUnit + 1, _inFile + 1);
        return Bytes <= RecordReader.MaxBytes ? ended : throw new InvalidDataException(
            $"Record {_inFile} of '{file}' and those that belong to it "
            + $"exceed the work unit limit of {ByteSize.Format(RecordReader.MaxBytes)}.");
    }

    /// <summary>Returns the last unit; null if the file has no records.</summary>
    /// <exception cref="InvalidDataException">The file ends within a group.</exception>
    public UnitInput? End()
    {
        if (_inFile % options.PerGroup != 0)
            throw new InvalidDataException(
                $"'{file}' has {_inFile} records, which is no multiple of recordsPerGroup ({options.PerGroup}).");
        return _inUnit > 0 ? Take() : null;
    }

    // Reads whose names do not show it may be interleaved pairs too. So a cut that the spec has not asked for leaves an even number.
    private bool IsFull()
    {
        var mayBeWithinPair = options is { Format: RecordFormat.Fastq, Mates: null, PerGroup: 1 } && !_hasNamedPairs && _inUnit % 2 == 1;
        return _inUnit >= options.PerUnit || (Bytes >= FullBytes && !mayBeWithinPair);
    }

    private bool BelongsToPrevious(byte[] record)
    {
        if (options.KeyField is { } field)
            return KeyOf(record, field) is var key && _inFile > 0 && key.SequenceEqual(KeyOf(_previous, field));
        if (options.PerGroup > 1)
            return _inFile % options.PerGroup != 0;
        _previousIsSecondMate = options is { HasNames: true, Mates: null } && _inFile > 0 && !_previousIsSecondMate
            && ReadNames.AreEqual(_previous, record);
        _hasNamedPairs |= _previousIsSecondMate;
        return _previousIsSecondMate;
    }

    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> line, int field)
    {
        line = line.TrimEnd("\r\n"u8);
        var number = 0;
        foreach (var range in line.Split((byte)'\t'))
        {
            if (++number == field)
                return line[range];
        }
        // Empty lines and comments have no fields.
        return line is [] or [(byte)'#', ..] ? [] : throw new InvalidDataException(
            $"Line {_inFile + 1} of '{file}' has {number} tab-separated fields, but groupByField is {field}: {Excerpt(line)}");
    }

    private static string Excerpt(ReadOnlySpan<byte> line) => Encoding.UTF8.GetString(line[..Math.Min(line.Length, 60)]);

    private UnitInput Take()
    {
        var unit = new UnitInput(_input.WrittenSpan.ToArray(), _mates.WrittenSpan.ToArray());
        _input.ResetWrittenCount();
        _mates.ResetWrittenCount();
        _inUnit = 0;
        return unit;
    }
}
