extern alias ProtoParser;

using System.Text.Json;
using ProtoParser::Google.Protobuf.Reflection;
using FieldType = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace Pipeline.Streams.Kafka;

/// <summary>A Protobuf message type.</summary>
/// <param name="FullName">Its name with its package, and a leading dot.</param>
/// <param name="Fields">Its fields.</param>
/// <param name="Nested">The types that are declared in it.</param>
/// <param name="IsMapEntry">Whether it is the key and value of a map.</param>
internal sealed record ProtoMessage(string FullName, ProtoField[] Fields, ProtoMessage[] Nested, bool IsMapEntry)
{
    /// <summary>A point in time.</summary>
    public const string Timestamp = ".google.protobuf.Timestamp";

    /// <summary>A calendar date.</summary>
    public const string Date = ".google.type.Date";

    /// <summary>A decimal number.</summary>
    public const string Decimal = ".confluent.type.Decimal";

    /// <summary>Whether it only makes a scalar nullable, as <c>Int64Value</c> does.</summary>
    public bool IsWrapper { get; } = FullName.StartsWith(".google.protobuf.", StringComparison.Ordinal) && Fields is [{ Name: "value" }];

    /// <summary>The type of a column, where a message of this type is one value; otherwise null.</summary>
    public string? ColumnType
    {
        get
        {
            // A schema can give the name of a wrapper to a message that contains itself.
            Nesting.EnsureStack();
            return FullName switch
            {
                Timestamp => "TIMESTAMP",
                Date => "DATE",
                Decimal => JsonValues.VariableDecimalType,
                _ => IsWrapper ? Fields[0].ColumnType : null,
            };
        }
    }
}

/// <summary>A field of a Protobuf message.</summary>
internal sealed class ProtoField(FieldDescriptorProto declared, bool isProto3)
{
    /// <summary>Its name.</summary>
    public string Name { get; } = declared.Name;

    /// <summary>The name, as it is written.</summary>
    public JsonEncodedText JsonName { get; } = JsonEncodedText.Encode(declared.Name);

    /// <summary>Its number on the wire.</summary>
    public int Number { get; } = declared.Number;

    /// <summary>Its type.</summary>
    public FieldType Type { get; } = declared.type;

    /// <summary>Whether it is a list or map.</summary>
    public bool IsRepeated { get; } = declared.label == FieldDescriptorProto.Label.LabelRepeated;

    /// <summary>Whether it is null where it is absent. Otherwise it is zero or empty, which writers leave out.</summary>
    public bool HasPresence { get; } =
        !isProto3 || declared.Proto3Optional || declared.ShouldSerializeOneofIndex() || declared.type == FieldType.TypeMessage;

    /// <summary>Its type, where that is a message.</summary>
    public ProtoMessage? Message { get; private set; }

    /// <summary>The names of its values, where it is an enum.</summary>
    public Dictionary<int, string>? Symbols { get; private set; }

    /// <summary>The type of a column with its values.</summary>
    public string ColumnType => Type switch
    {
        _ when IsRepeated => "VARCHAR",
        FieldType.TypeMessage => Message!.ColumnType ?? "VARCHAR",
        FieldType.TypeBool => "BOOLEAN",
        FieldType.TypeFloat or FieldType.TypeDouble => "DOUBLE",
        FieldType.TypeString or FieldType.TypeBytes or FieldType.TypeEnum or FieldType.TypeGroup => "VARCHAR",
        _ => "BIGINT",
    };

    /// <summary>Finds the message or enum that it names; false where there is none.</summary>
    public bool TryLink(Dictionary<string, ProtoMessage> messages, Dictionary<string, EnumDescriptorProto> enums)
    {
        if (string.IsNullOrEmpty(declared.TypeName))
            return true;
        Message = messages.GetValueOrDefault(declared.TypeName);
        Symbols = enums.GetValueOrDefault(declared.TypeName)?.Values.DistinctBy(one => one.Number)
            .ToDictionary(one => one.Number, one => one.Name);
        return Message is not null || Symbols is not null;
    }
}
