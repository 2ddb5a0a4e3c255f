namespace Pipeline.Grid.Applications.Modules;

/// <summary>Finds where the records of a text file begin. An instance reads one file, line by line.</summary>
internal abstract class RecordFormat
{
    public const string Lines = "lines";

    /// <summary>Records begin with a line such as <c>&gt;name</c>.</summary>
    public const string Fasta = "fasta";

    /// <summary>Records have four lines: <c>@name</c>, bases, <c>+</c> and qualities.</summary>
    public const string Fastq = "fastq";

    /// <param name="options">Has one of the constants of this class.</param>
    /// <param name="file">The file's name in messages.</param>
    public static RecordFormat Of(RecordOptions options, string file) => options.Format switch
    {
        Lines => options.IsExplicit ? new LineFormat() : new PresumedLineFormat(file),
        Fasta => new FastaFormat(file),
        Fastq => new FastqFormat(file),
        _ => throw new ArgumentOutOfRangeException(nameof(options)),
    };

    /// <summary>Whether the next line, which includes its end, begins a record.</summary>
    /// <exception cref="InvalidDataException">The file has another format.</exception>
    public abstract bool BeginsRecord(ReadOnlySpan<byte> line);

    /// <exception cref="InvalidDataException">The file ends within a record.</exception>
    public virtual void CheckEnd()
    {
    }

    private sealed class LineFormat : RecordFormat
    {
        public override bool BeginsRecord(ReadOnlySpan<byte> line) => true;
    }

    // Nothing has said that lines are the records. A file in which they evidently are not would give wrong rows.
    private sealed class PresumedLineFormat(string file) : RecordFormat
    {
        private int _lineNumber;
        private byte _first;

        public override bool BeginsRecord(ReadOnlySpan<byte> line)
        {
            if (line.Contains((byte)0))
            {
                throw new InvalidDataException($"'{file}' is binary or UTF-16, so it cannot be cut into lines. Set 'records' to 'file', "
                    + "use a 'folder' of smaller files, or save it as UTF-8.");
            }
            if (_lineNumber == 0)
                _first = line[0];
            _lineNumber = Math.Min(_lineNumber + 1, 4);
            return (_lineNumber, (char)_first, (char)line[0]) switch
            {
                (2, '>', not '>') => throw Resembles(Fasta),
                (3, '@', '+') => throw Resembles(Fastq),
                _ => true,
            };
        }

        private InvalidDataException Resembles(string format) => new(
            $"'{file}' looks like {format.ToUpperInvariant()}, whose records have several lines. "
            + $"Set 'records' to '{format}', or to 'lines'.");
    }

    private sealed class FastaFormat(string file) : RecordFormat
    {
        private bool _hasBegun;

        public override bool BeginsRecord(ReadOnlySpan<byte> line)
        {
            _hasBegun |= line[0] == '>';
            return _hasBegun || line.TrimEnd("\r\n"u8).IsEmpty
                ? line[0] == '>'
                : throw new InvalidDataException($"'{file}' is not FASTA: it does not begin with a line such as '>name'.");
        }
    }

    // Qualities may begin with '@' too, so only a line's position tells what it is.
    private sealed class FastqFormat(string file) : RecordFormat
    {
        private Part _next;
        private long _lineNumber;
        private int _bases;

        private enum Part { Name, Bases, Separator, Qualities }

        public override bool BeginsRecord(ReadOnlySpan<byte> line)
        {
            _lineNumber++;
            var (part, length) = (_next, line.TrimEnd("\r\n"u8).Length);
            if (part == Part.Name && length == 0)
                return false;
            if (part == Part.Bases)
                _bases = length;
            _next = part switch
            {
                Part.Name when line[0] != '@' => throw Invalid("must begin with '@'"),
                Part.Separator when line[0] != '+' => throw Invalid("must begin with '+'"),
                Part.Qualities when length != _bases => throw Invalid($"has {length} qualities for {_bases} bases"),
                Part.Qualities => Part.Name,
                _ => part + 1,
            };
            return part == Part.Name;
        }

        public override void CheckEnd()
        {
            if (_next != Part.Name)
                throw Invalid("ends the file within a read");
        }

        private InvalidDataException Invalid(string reason) =>
            new($"'{file}' is not FASTQ with four lines per read: line {_lineNumber} {reason}.");
    }
}
