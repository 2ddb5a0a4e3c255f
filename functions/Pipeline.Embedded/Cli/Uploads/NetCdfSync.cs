using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.NetCdf;
using Pipeline.Storage;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Copies the local NetCDF files of a query unchanged, as its rows depend on the variables that it names.</summary>
internal sealed class NetCdfSync(CliContext context, PipelineClient client, string name, LocalDataset local)
{
    private readonly UploadReceipts _receipts = new(context);

    public static bool AreNetCdf(LocalDataset local) => local.Files.All(file => NetCdfFile.IsTable(file.Path));

    /// <summary>Whether files are read so. With types or aliases, each file is converted to a table of its own.</summary>
    public static bool Takes(LocalDataset local, TextOptions text) => AreNetCdf(local) && text is { Types.Count: 0, Aliases: null };

    /// <summary>Checks that NetCDF files that are converted one by one would not have to be joined.</summary>
    /// <exception cref="CliException">They have different variables.</exception>
    public static void EnsureStackable(LocalDataset local, TextOptions text)
    {
        if (local.Files.Count < 2 || !AreNetCdf(local) || text.Variable is not null) return;
        if (local.Files.Select(MainVariableOf).OfType<string>().Distinct().ToList() is not [var one, var other, ..]) return;
        throw new CliException(CliFault.InvalidInput(
            $"The files of {local.Source} have different variables, such as '{one}' and '{other}', so their rows must be joined.",
            $"A query joins them: CREATE TABLE t AS FROM '{local.Source}'."));
    }

    /// <param name="listed">The dataset, if the app has converted the files before; otherwise null.</param>
    /// <param name="variable">The variable that the command names; null for none.</param>
    public async Task SyncAsync(DatasetView? listed, string? variable)
    {
        using var folder = TaskFolder.Create();
        var files = new List<DataFile>();
        foreach (var file in local.Files) files.Add(await AsRawAsync(file, folder.File($"{files.Count}")));
        var manifest = new NetCdfCopy(files.ConvertAll(file => file.Path), variable).ToJson();
        await File.WriteAllBytesAsync(folder.File(NetCdfCopy.FileName), manifest, context.Interrupted);
        files.Add(new DataFile(folder.File(NetCdfCopy.FileName), NetCdfCopy.FileName, manifest.Length));
        var checksums = await Concurrent.SelectAsync(files, Environment.ProcessorCount, HashAsync, context.Interrupted);

        if (listed is { Files: > 0 }) await client.DeleteDatasetAsync(name, null, context.Interrupted);
        var sent = _receipts.Find(name, "") is { Options: NetCdfCopy.FileName } receipt && await IsStoredAsync() ? receipt.Files : [];
        var changed = files.Where((file, i) => sent.GetValueOrDefault(Fingerprint.Of(file.Path))?.Sha256 != checksums[i]).ToList();
        if (changed.Count == 0) return;
        if (sent.Count == 0) await client.ReserveCopyAsync(name, context.Interrupted);
        // An upload that is cut short leaves files that no receipt describes.
        _receipts.Delete(name, "");
        await new DatasetUploader(client).UploadFileAsync(local with { Files = changed }, name, context);
        var uploaded = files.Zip(checksums)
            .ToDictionary(file => Fingerprint.Of(file.First.Path), file => new FileReceipt(file.Second, null));
        _receipts.Save(name, "", new UploadReceipt(uploaded, NetCdfCopy.FileName, null));
    }

    // The upload reports a file that cannot be read.
    private static string? MainVariableOf(DataFile file)
    {
        try
        {
            var location = new FileLocation(file.FullPath, "", file.Length, file.Path);
            using var opened = NetCdfTable.OpenLocal(location);
            return new FileHeader(location, opened).Main.Name;
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // A file in gzip cannot be read in place.
    private async Task<DataFile> AsRawAsync(DataFile file, string scratch)
    {
        var path = file.Path[..^NetCdfFile.TableExtension.Length];
        if (!Packed.Is(path, out var inner)) return file with { Path = path };
        try
        {
            await using var content = PortableFile.OpenRead(file.FullPath);
            await using var packed = Decompression.Gzip(content);
            await using var unpacked = File.Create(scratch);
            await packed.CopyToAsync(unpacked, context.Interrupted);
            return new DataFile(scratch, inner, unpacked.Length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw Unreadable(file, e);
        }
    }

    private async Task<string> HashAsync(DataFile file, CancellationToken ct)
    {
        try
        {
            await using var content = PortableFile.OpenRead(file.FullPath, 1 << 20);
            return Convert.ToHexStringLower(await SHA256.HashDataAsync(content, ct));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(file, e);
        }
    }

    private CliException Unreadable(DataFile file, Exception cause) =>
        new(CliFault.InvalidInput($"Cannot read {Path.GetFileName(file.FullPath)} in {local.Source}: {cause.Message}"), cause);

    private async Task<bool> IsStoredAsync()
    {
        try
        {
            await client.GetDatasetAsync(name, context.Interrupted);
            return true;
        }
        catch (CliException e) when (e.Fault.Status is >= 400 and < 500)
        {
            // Files that are not one table are there all the same.
            return e.Fault.Status != 404;
        }
    }
}
