using Pipeline.NetCdf;
using Pipeline.Storage;

namespace Pipeline.Simulation.Programs;

/// <summary>Reads a field from a NetCDF or <c>.npy</c> file, which it recognizes by its content.</summary>
internal static class FileField
{
    private const int RequestBytes = 1 << 20;

    /// <exception cref="FormatException">The file has no such field, or a value is missing.</exception>
    public static async Task<FieldData> ReadAsync(ProgramInputs inputs, string path, FieldSelection selection, CancellationToken ct)
    {
        if (NetCdfFile.ConversionAdvice(path) is { } advice) throw new FormatException(advice);
        var file = await inputs.Store.FindAsync(DatasetFolders.Container, path, ct) ?? throw NoFile();
        inputs.Pin(path, file.ETag);
        var field = path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase)
            ? Parse(await DecompressAsync(inputs, path, ct), selection)
            : Open(() => new ObjectStream(inputs.Store, file, RequestBytes) { AllowsBlocking = true }, selection);
        if (!inputs.IsPinned(path)) field.CheckValues();
        return field;
    }

    /// <exception cref="FormatException">It has no such field.</exception>
    public static FieldData Parse(byte[] content, FieldSelection selection) => Open(() => new MemoryStream(content), selection);

    // Ranks read at the same time, so each opens the file for itself.
    private static FieldData Open(Func<Stream> open, FieldSelection selection)
    {
        return With(field => field with
        {
            Read = field.Cells > FieldData.SmallCells ? Read : FieldData.InMemory(field.ReadAll(), field.X.Length),
        });

        double[] Read(int[] rows, int[] columns) => With(field => field.Read(rows, columns));

        T With<T>(Func<FieldData, T> read)
        {
            using var content = open();
            if (NpyReader.TryRead(content) is { } array) return read(array);
            using var file = NetCdfFile.TryOpen(content, error => error is Storage.StorageException)
                ?? throw new FormatException("The file is neither NetCDF nor .npy. Save it with xarray's to_netcdf or with numpy.save.");
            return read(NetCdfField.Select(file, selection));
        }
    }

    private static FormatException NoFile() =>
        new("There is no such file. Upload it with 'upload FILE FOLDER', and name it as FOLDER/FILE.");

    private static async Task<byte[]> DecompressAsync(ProgramInputs inputs, string path, CancellationToken ct)
    {
        // Every host holds it whole, and a growing buffer needs up to three times its size.
        var limit = Math.Min(ProgramInputs.MaxBytes, InstanceMemory.Shared.Capacity / 3);
        await using var stream = await inputs.OpenAsync(path, ct) ?? throw NoFile();
        using var content = new MemoryStream();
        var buffer = new byte[1 << 16];
        while (await stream.ReadAsync(buffer, ct) is > 0 and var read)
        {
            if (content.Length + read > limit)
                throw new FormatException($"The file exceeds {ByteSize.Format(limit)} when decompressed. Upload it without gzip.");
            content.Write(buffer, 0, read);
        }

        return content.ToArray();
    }
}
