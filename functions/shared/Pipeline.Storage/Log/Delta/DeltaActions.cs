using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>One line of a commit, or one row of a checkpoint: exactly one of the actions that Pipeline knows, or none where it is another.</summary>
/// <remarks>The names are those of the Delta protocol (delta-io/delta, PROTOCOL.md).</remarks>
internal sealed record DeltaAction
{
    private static readonly JsonSerializerOptions s_json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        // Paths and texts are for other programs, not for web pages.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public DeltaCommitInfo? CommitInfo { get; init; }

    public DeltaProtocol? Protocol { get; init; }

    public DeltaMetadata? MetaData { get; init; }

    public DeltaTransaction? Txn { get; init; }

    public DeltaAdd? Add { get; init; }

    public DeltaRemove? Remove { get; init; }

    /// <summary>Of a checkpoint of version 2: a file with some of its actions.</summary>
    public DeltaSidecar? Sidecar { get; init; }

    /// <summary>Reads a line.</summary>
    /// <exception cref="JsonException">It is no action.</exception>
    public static DeltaAction Parse(ReadOnlySpan<byte> line) => JsonSerializer.Deserialize<DeltaAction>(line, s_json) ?? throw new JsonException("it is null");

    /// <summary>Reads one action of a checkpoint's column.</summary>
    public static T Parse<T>(string json) => JsonSerializer.Deserialize<T>(json, s_json) ?? throw new JsonException("it is null");

    /// <summary>Whether the commit of this action only says that its version can no longer be read; see <see cref="DeltaProtocol.Erased"/>.</summary>
    [JsonIgnore]
    public bool IsErased => Protocol?.ReaderFeatures?.Contains(DeltaProtocol.Erased) == true;

    /// <summary>Writes actions, one a line.</summary>
    public static byte[] Write(IEnumerable<DeltaAction> actions)
    {
        using var lines = new MemoryStream();
        foreach (var action in actions)
        {
            JsonSerializer.Serialize(lines, action, s_json);
            lines.WriteByte((byte)'\n');
        }

        return lines.ToArray();
    }
}

/// <summary>Who made a commit, when and how.</summary>
internal sealed record DeltaCommitInfo
{
    /// <summary>Milliseconds since 1970.</summary>
    public long? Timestamp { get; init; }

    public string? UserName { get; init; }

    public string? Operation { get; init; }

    /// <summary>What the operation was told; its values are texts, and whatever other writers make of them.</summary>
    public JsonElement? OperationParameters { get; init; }

    public JsonElement? OperationMetrics { get; init; }

    public string? EngineInfo { get; init; }

    /// <summary>Tells a writer whose answer was lost that the commit is its own.</summary>
    public string? TxnId { get; init; }
}

/// <summary>What a program must understand to read or write the table.</summary>
internal sealed record DeltaProtocol
{
    /// <summary>What nobody understands: it stands in the place of commits whose content was erased, so that no program takes them for empty ones.</summary>
    public const string Erased = "pipeline.erased";


    public int MinReaderVersion { get; init; } = 1;

    public int MinWriterVersion { get; init; } = 2;

    public IReadOnlyList<string>? ReaderFeatures { get; init; }

    public IReadOnlyList<string>? WriterFeatures { get; init; }

    /// <summary>A protocol that other engines reject, because they do not know a feature.</summary>
    public static DeltaProtocol Requiring(string feature) =>
        new() { MinReaderVersion = 3, MinWriterVersion = 7, ReaderFeatures = [feature], WriterFeatures = [feature] };
}

/// <summary>The table's schema and settings.</summary>
internal sealed record DeltaMetadata
{
    /// <summary>The property of the tables that Pipeline has made.</summary>
    public const string OfPipeline = "pipeline.table";

    public required string Id { get; init; }

    public string? Name { get; init; }

    public string? Description { get; init; }

    public DeltaFormat Format { get; init; } = new();

    public required string SchemaString { get; init; }

    public IReadOnlyList<string> PartitionColumns { get; init; } = [];

    public long? CreatedTime { get; init; }

    public IReadOnlyDictionary<string, string?> Configuration { get; init; } = new Dictionary<string, string?>();

    public bool HasSchemaOf(DeltaMetadata other) =>
        SchemaString == other.SchemaString && PartitionColumns.SequenceEqual(other.PartitionColumns);
}

/// <summary>The format of the data files: always Parquet.</summary>
internal sealed record DeltaFormat
{
    public string Provider { get; init; } = "parquet";

    public IReadOnlyDictionary<string, string?> Options { get; init; } = new Dictionary<string, string?>();
}

/// <summary>How far an application has written: its commits up to this number are in the table.</summary>
internal sealed record DeltaTransaction
{
    /// <summary>Begins the id of an action that holds the record of a delivered file.</summary>
    public const string DeliveryPrefix = "pipeline.delivery:";

    /// <summary>How the id starts that records the versions which a job has read.</summary>
    public const string ReadPrefix = "pipeline.read:";

    /// <summary>Begins the id of an action that holds some deliveries of a closed table.</summary>
    public const string ClosedListPrefix = "pipeline.closedFiles:";

    public required string AppId { get; init; }

    public long Version { get; init; }

    public long? LastUpdated { get; init; }

    /// <summary>Whether this action takes one of Pipeline's records out of the table.</summary>
    public bool EndsRecord() => Version < 0
        && Array.Exists([DeliveryPrefix, ReadPrefix, ClosedListPrefix], prefix => AppId.StartsWith(prefix, StringComparison.Ordinal));
}

/// <summary>A data file joins the table.</summary>
internal sealed record DeltaAdd
{
    /// <summary>The path below the table's folder, with its escapes; see <see cref="DeltaPath"/>.</summary>
    public required string Path { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, string?> PartitionValues { get; init => field = value ?? ReadOnlyDictionary<string, string?>.Empty; } = ReadOnlyDictionary<string, string?>.Empty;

    public long Size { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    public long ModificationTime { get; init; }

    public bool DataChange { get; init; } = true;

    /// <summary>A JSON text; see <see cref="DeltaStatistics"/>.</summary>
    public string? Stats { get; init; }

    public IReadOnlyDictionary<string, string?>? Tags { get; init; }

    public DeletionVector? DeletionVector { get; init; }

    /// <summary>The file with one more tag.</summary>
    public DeltaAdd Tagged(string tag, string value) =>
        this with { Tags = new Dictionary<string, string?>(Tags ?? ReadOnlyDictionary<string, string?>.Empty) { [tag] = value } };

    /// <summary>The file's footer, while the file is being added. It is not part of the log.</summary>
    [JsonIgnore]
    public ParquetFooter? Footer { get; init; }

    /// <summary>What a remove must name: the same file with other rows deleted is another one.</summary>
    [JsonIgnore]
    public (string Path, string? Deletes) Key => (Path, DeletionVector?.Id);
}

/// <summary>A data file leaves the table. It stays in the folder until no reader of an earlier version needs it.</summary>
internal sealed record DeltaRemove
{
    public required string Path { get; init; }

    /// <summary>Milliseconds since 1970.</summary>
    public long? DeletionTimestamp { get; init; }

    public bool DataChange { get; init; } = true;

    public bool? ExtendedFileMetadata { get; init; }

    public IReadOnlyDictionary<string, string?>? PartitionValues { get; init; }

    public long? Size { get; init; }

    public IReadOnlyDictionary<string, string?>? Tags { get; init; }

    public DeletionVector? DeletionVector { get; init; }

    [JsonIgnore]
    public (string Path, string? Deletes) Key => (Path, DeletionVector?.Id);
}

/// <summary>A file with a part of a checkpoint.</summary>
internal sealed record DeltaSidecar
{
    public required string Path { get; init; }
}
