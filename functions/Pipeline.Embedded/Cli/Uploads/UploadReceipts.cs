using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>What this machine has uploaded automatically from one place to one dataset.</summary>
/// <param name="Files">The files, by a hash of their paths, which may hold personal data.</param>
/// <param name="Options">A hash of the options with which text files were parsed.</param>
/// <param name="Version">The dataset's version after the upload, if it held nothing but these files; otherwise null.</param>
internal sealed record UploadReceipt(Dictionary<string, FileReceipt> Files, string Options, long? Version);

/// <summary>An uploaded file.</summary>
/// <param name="Sha256">The checksum of the local file.</param>
/// <param name="StoredAt">The time that the app lists for it, which changes if it is uploaded again; null if it is not listed.</param>
internal sealed record FileReceipt(string Sha256, DateTimeOffset? StoredAt);

/// <summary>
/// Stores the receipts of automatic uploads on this machine. Without a receipt, a query's copy is uploaded again, and any other data
/// counts as somebody else's: losing one never replaces data.
/// </summary>
internal sealed class UploadReceipts(CliContext context)
{
    private readonly string? _folder = QueryCopies.FolderOf(context) is { } folder ? Path.Combine(folder, "_receipts") : null;

    /// <summary>Whether there is a folder to store them in.</summary>
    public bool IsAvailable => _folder is not null;

    /// <summary>The receipt for a dataset and the folder that it came from; the source of a query's copy is empty.</summary>
    public UploadReceipt? Find(string dataset, string source)
    {
        try
        {
            return Read(dataset, source) is { } json ? JsonSerializer.Deserialize(json, ReceiptJson.Default.UploadReceipt) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public void Save(string dataset, string source, UploadReceipt receipt) =>
        Write(dataset, source, JsonSerializer.Serialize(receipt, ReceiptJson.Default.UploadReceipt));

    /// <summary>The ETag that a raw file got when it was last uploaded.</summary>
    public string? FindETag(string dataset, LocalDataset.DataFile file) => Read($"{dataset}/{file.Path}", file.FullPath);

    public void SaveETag(string dataset, LocalDataset.DataFile file, string etag) => Write($"{dataset}/{file.Path}", file.FullPath, etag);

    /// <summary>Records the names of a grid job's input files, and returns all that the local folder has ever had.</summary>
    public List<string> AddInputs(string folder, string source, IEnumerable<string> names)
    {
        var all = (Read($"{folder}/", source) ?? "").Split('\0', StringSplitOptions.RemoveEmptyEntries).Union(names).ToList();
        Write($"{folder}/", source, string.Join('\0', all));
        return all;
    }

    public void Delete(string dataset, string source)
    {
        if (PathOf(dataset, source) is { } path && File.Exists(path)) PortableFile.Delete(path);
    }

    private string? PathOf(string target, string source) =>
        _folder is null ? null : Path.Combine(_folder, Fingerprint.Of(target, source));

    private string? Read(string target, string source)
    {
        try
        {
            return PathOf(target, source) is { } path && File.Exists(path) ? PortableFile.ReadAllText(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Write(string target, string source, string text)
    {
        if (PathOf(target, source) is not { } path) return;
        try
        {
            // Several commands may run at once.
            var temporary = $"{path}.{Guid.NewGuid():n}";
            Directory.CreateDirectory(_folder!);
            File.WriteAllText(temporary, text);
            PortableFile.Replace(temporary, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            context.Note($"Cannot record the upload of '{target}': {e.Message}");
        }
    }
}

/// <summary>The stored form of receipts.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(UploadReceipt))]
internal sealed partial class ReceiptJson : JsonSerializerContext;
