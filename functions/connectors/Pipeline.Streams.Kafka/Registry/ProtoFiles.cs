extern alias ProtoParser;

using ProtoParser::Google.Protobuf.Reflection;

namespace Pipeline.Streams.Kafka;

/// <summary>A Protobuf schema with its imports, parsed by protobuf-net. No file is read from disk.</summary>
internal sealed class ProtoFiles
{
    private const string MainFile = "registry-schema.proto";

    // A registry does not list these as references. The parser has those in google/protobuf itself.
    private static readonly Dictionary<string, string> s_builtIn = new(StringComparer.Ordinal)
    {
        ["google/type/date.proto"] =
            """syntax = "proto3"; package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }""",
        ["confluent/type/decimal.proto"] =
            """syntax = "proto3"; package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }""",
        ["confluent/meta.proto"] = """syntax = "proto3"; package confluent;""",
    };

    private readonly Dictionary<string, ProtoMessage> _messages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, EnumDescriptorProto> _enums = new(StringComparer.Ordinal);

    /// <summary>Parses a schema.</summary>
    /// <exception cref="FormatException">It has no message, or a field whose type is unknown.</exception>
    public ProtoFiles(string text, IEnumerable<ReferencedSchema> references)
    {
        var texts = new Dictionary<string, string>(s_builtIn, StringComparer.Ordinal) { [MainFile] = text };
        foreach (var reference in references)
            texts[reference.Name] = reference.Text;
        var set = new FileDescriptorSet { FileSystem = new Texts(texts) };
        set.AddImportPath("");
        set.Add(MainFile, includeInOutput: true, new StringReader(text));
        set.Process();
        foreach (var file in set.Files)
        {
            var messages = Add(string.IsNullOrEmpty(file.Package) ? "" : $".{file.Package}", file.MessageTypes, file.EnumTypes, file);
            if (file.Name == MainFile)
                Messages = messages;
        }

        // Errors in custom options do not matter to the wire format.
        var unknown = _messages.Values.SelectMany(message => message.Fields).Any(field => !field.TryLink(_messages, _enums));
        if (Messages.Length == 0 || unknown || Array.Exists(set.GetErrors(), IsSyntaxError))
            throw new FormatException(Array.Find(set.GetErrors(), error => error.IsError)?.Message ?? "It has no message.");
    }

    /// <summary>The top-level messages of the schema itself, in their order.</summary>
    public ProtoMessage[] Messages { get; } = [];

    /// <summary>A message by its full name, with a leading dot; null where there is none.</summary>
    public ProtoMessage? Find(string fullName) => _messages.GetValueOrDefault(fullName);

    private static bool IsSyntaxError(ProtoParser::ProtoBuf.Reflection.Error error) =>
        error.IsError && error.Message.StartsWith("syntax error", StringComparison.OrdinalIgnoreCase);

    private ProtoMessage[] Add(string scope, List<DescriptorProto> messages, List<EnumDescriptorProto> enums, FileDescriptorProto file)
    {
        Nesting.EnsureStack();
        foreach (var type in enums)
            _enums[$"{scope}.{type.Name}"] = type;
        return [.. messages.Select(type => _messages[$"{scope}.{type.Name}"] = new ProtoMessage(
            $"{scope}.{type.Name}",
            [.. type.Fields.Select(field => new ProtoField(field, file.Syntax == "proto3"))],
            Add($"{scope}.{type.Name}", type.NestedTypes, type.EnumTypes, file),
            type.Options?.MapEntry == true))];
    }

    private sealed class Texts(Dictionary<string, string> texts) : IFileSystem
    {
        public bool Exists(string path) => texts.ContainsKey(Name(path));

        public TextReader OpenText(string path) => new StringReader(texts[Name(path)]);

        private static string Name(string path) => path.Replace('\\', '/').TrimStart('/');
    }
}
