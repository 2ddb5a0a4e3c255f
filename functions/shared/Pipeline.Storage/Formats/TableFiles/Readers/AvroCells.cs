using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using System.Text.Unicode;
using Pipeline.Sql;
using static Pipeline.Storage.ScalarText;
using Tag = Avro.Schema.Type;

namespace Pipeline.Storage;

/// <summary>Reads one Avro value, and spells it as <see cref="CellCast"/> reads it; null for null.</summary>
internal delegate string? AvroSpeller(ref WireReader from);

/// <summary>The SQL type of an Avro type, and the reader of its values. Nested ones are spelled as JSON.</summary>
internal sealed record AvroColumn(string SqlType, AvroSpeller Spell, bool IsNested = false);

/// <summary>Maps the types of an Avro file's fields to columns.</summary>
/// <param name="report">Takes the values that change.</param>
internal sealed class AvroCells(ReadReport report)
{
    private const int MaxTypes = 100_000;
    private const int MaxCellCharacters = 32 << 20;
    private const int MaxDecimalBytes = 1_000;
    private const long NanosecondsPerMillisecond = 1_000_000;

    private int _types;

    /// <summary>The column for a field's type, or for a type that is nested in it.</summary>
    /// <exception cref="FormatException">No column can have that type.</exception>
    public AvroColumn Of(AvroType type, string column, int depth = 0)
    {
        Nesting.EnsureStack();
        if (depth > Nesting.MaxDepth) throw new FormatException($"the type of '{column}' is recursive, or {Nesting.TooDeep}");
        // A short schema can use a named type exponentially often.
        if (++_types > MaxTypes) throw new FormatException("its schema has too many nested fields");
        return type.Tag switch
        {
            Tag.Union => Union(type, Array.ConvertAll(type.Parts, part => Of(part, column, type.NonNull == type ? depth + 1 : depth))),
            Tag.Array or Tag.Map => Items(Of(type.Parts[0], column, depth + 1), isMap: type.Tag == Tag.Map),
            Tag.Record or Tag.Error => Record([.. type.Fields.Select(field => (field.Name, Of(field.Type, column, depth + 1)))]),
            _ => Logical(type, column) ?? Primitive(type),
        };
    }

    private static AvroColumn Primitive(AvroType type) => type.Tag switch
    {
        Tag.Null => new("VARCHAR", (ref _) => null),
        Tag.Boolean => new("BOOLEAN", (ref from) => from.Take(1)[0] == 0 ? "false" : "true"),
        Tag.Int => new("INTEGER", (ref from) => Print(from.Zigzag())),
        Tag.Long => new("BIGINT", (ref from) => Print(from.Zigzag())),
        Tag.Float => new("FLOAT", (ref from) => Print(BinaryPrimitives.ReadSingleLittleEndian(from.Take(4)))),
        Tag.Double => new("DOUBLE", (ref from) => Print(BinaryPrimitives.ReadDoubleLittleEndian(from.Take(8)))),
        Tag.String => new("VARCHAR", ReadString),
        Tag.Enumeration => new("VARCHAR", (ref from) => type.Symbols[ReadIndex(ref from, type.Symbols.Count)]),
        _ => new("BLOB", (ref from) => BlobSpeller.Escape(ReadBytes(type, ref from))),
    };

    private AvroColumn? Logical(AvroType type, string column)
    {
        const string Zoned = "TIMESTAMP WITH TIME ZONE";
        return (type.LogicalName, type.Tag) switch
        {
            (null, _) => null,
            _ when type.Meaning == AvroMeaning.Decimal =>
                new(DecimalType(type.Digits.Precision, type.Digits.Scale), (ref from) => ReadDecimal(type, ref from)),
            ("uuid", Tag.String) => new("UUID", ReadString),
            ("uuid", Tag.Fixed) when type.Size == 16 => new("UUID", (ref from) => new Guid(from.Take(16), bigEndian: true).ToString()),
            ("date", Tag.Int) => new("DATE", (ref from) => Date(checked((int)from.Zigzag()))),
            ("time-millis", Tag.Int) => new("TIME", (ref from) => Time(checked(from.Zigzag() * NanosecondsPerMillisecond))),
            ("time-micros", Tag.Long) => new("TIME", (ref from) => Time(checked(from.Zigzag() * NanosecondsPerMicrosecond))),
            ("timestamp-millis", Tag.Long) => Timestamp(Zoned, NanosecondsPerMillisecond),
            ("timestamp-micros", Tag.Long) => Timestamp(Zoned, NanosecondsPerMicrosecond),
            ("timestamp-nanos", Tag.Long) => Timestamp(Zoned, 1),
            ("local-timestamp-millis", Tag.Long) => Timestamp("TIMESTAMP", NanosecondsPerMillisecond),
            ("local-timestamp-micros", Tag.Long) => Timestamp("TIMESTAMP", NanosecondsPerMicrosecond),
            ("local-timestamp-nanos", Tag.Long) => Timestamp("TIMESTAMP_NS", 1),
            ("duration", Tag.Fixed) when type.Size == 12 => new("INTERVAL", (ref from) =>
                $"{ReadUnsigned(ref from)} months {ReadUnsigned(ref from)} days {ReadUnsigned(ref from)} milliseconds"),
            _ => Unknown(),
        };

        AvroColumn Timestamp(string sqlType, long unit) => new(sqlType, (ref from) =>
        {
            var (date, ofDay) = SplitDay((Int128)from.Zigzag() * unit);
            var truncated = sqlType == Zoned ? ofDay % NanosecondsPerMicrosecond : 0;
            if (truncated != 0) report.Add($"Truncated the timestamps in '{column}' to microseconds.");
            return $"{date} {Time(ofDay - truncated)}";
        });

        AvroColumn? Unknown()
        {
            report.Add($"Column '{column}' has the unknown or invalid logical type '{type.LogicalName}', and is read as it is stored.");
            return null;
        }
    }

    // A choice of several types is a struct with a field for each, of which one has a value.
    private static AvroColumn Union(AvroType type, AvroColumn[] branches)
    {
        var valued = Enumerable.Range(0, branches.Length).Where(i => type.Parts[i].Tag != Tag.Null).ToList();
        AvroSpeller chosen = (ref from) => branches[ReadIndex(ref from, branches.Length)].Spell(ref from);
        if (valued is []) return new("VARCHAR", chosen);
        if (valued is [var only]) return branches[only] with { Spell = chosen };
        if (valued.TrueForAll(i => branches[i].SqlType is "INTEGER" or "BIGINT")) return new("BIGINT", chosen);

        var areUnique = type.Parts.DistinctBy(part => part.Name, StringComparer.OrdinalIgnoreCase).Count() == branches.Length;
        var names = Array.ConvertAll(type.Parts, part => areUnique ? part.Name : part.FullName);
        var keys = Array.ConvertAll(names, name => NestedSpeller.Quote(name));
        return new(StructOf(valued.Select(i => (names[i], branches[i]))), IsNested: true, Spell: (ref from) =>
        {
            var branch = ReadIndex(ref from, branches.Length);
            if (type.Parts[branch].Tag == Tag.Null) return null;
            var value = ReadJson(branches[branch], ref from);
            return $"{{{string.Join(',', valued.Select(i => $"{keys[i]}:{(i == branch ? value : "null")}"))}}}";
        });
    }

    private static AvroColumn Record(List<(string Name, AvroColumn Column)> fields)
    {
        // A struct needs a field.
        if (fields.Count == 0) return new("JSON", (ref _) => "{}");
        var keys = fields.ConvertAll(field => NestedSpeller.Quote(field.Name));
        return new(StructOf(fields), IsNested: true, Spell: (ref from) =>
        {
            var json = new StringBuilder("{");
            for (var i = 0; i < fields.Count; i++) Separate(json).Append(keys[i]).Append(':').Append(ReadJson(fields[i].Column, ref from));
            return json.Append('}').ToString();
        });
    }

    private static AvroColumn Items(AvroColumn item, bool isMap) =>
        new(isMap ? $"MAP(VARCHAR, {item.SqlType})" : $"{item.SqlType}[]", IsNested: true, Spell: (ref from) =>
        {
            var json = new StringBuilder(isMap ? "{" : "[");
            for (var count = from.Zigzag(); count != 0; count = from.Zigzag())
            {
                // A negative count is followed by a size.
                if (count < 0) from.Zigzag();
                for (; count != 0; count -= Math.Sign(count))
                {
                    Separate(json);
                    if (isMap) json.Append(NestedSpeller.Quote(ReadString(ref from))).Append(':');
                    json.Append(ReadJson(item, ref from));
                }
            }

            return json.Append(isMap ? '}' : ']').ToString();
        });

    // Nulls take no bytes, so the size of a block does not limit that of a value.
    private static StringBuilder Separate(StringBuilder json)
    {
        if (json.Length > MaxCellCharacters) throw new FormatException("a nested value is larger than 32 MB");
        return json.Length > 1 ? json.Append(',') : json;
    }

    private static string StructOf(IEnumerable<(string Name, AvroColumn Column)> fields) =>
        $"STRUCT({string.Join(", ", fields.Select(field => $"{SqlText.Name(field.Name)} {field.Column.SqlType}"))})";

    private static string ReadJson(AvroColumn column, ref WireReader from) => column.Spell(ref from) switch
    {
        null => "null",
        var nested when column.IsNested => nested,
        var scalar => NestedSpeller.Quote(scalar),
    };

    private static int ReadIndex(ref WireReader from, int count) => from.Zigzag() is >= 0 and var index && index < count ? (int)index
        : throw new FormatException("the index of a union's branch or an enum's symbol is out of range");

    private static string ReadString(ref WireReader from)
    {
        var bytes = from.Take(from.Zigzag());
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw new FormatException("a string is not valid UTF-8");
    }

    private static string ReadDecimal(AvroType type, ref WireReader from) => ReadBytes(type, ref from) is { Length: <= MaxDecimalBytes } own
        ? Decimal(new BigInteger(own, isBigEndian: true), type.Digits.Scale) : throw new FormatException("a decimal has too many digits");

    private static string ReadUnsigned(ref WireReader from) => Print(BinaryPrimitives.ReadUInt32LittleEndian(from.Take(4)));

    private static ReadOnlySpan<byte> ReadBytes(AvroType type, ref WireReader from) =>
        from.Take(type.Tag == Tag.Fixed ? type.Size : from.Zigzag());
}
