using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>A hash of what decides the fate of a folder's files. It takes the objects in any order, and stores none.</summary>
internal sealed class FolderDigest(string dataset)
{
    /// <summary>That of a folder without copied or uploaded files, such as a table that only a stream writes.</summary>
    public const string Empty = "0";

    private readonly string _listPath = UnloadedList.PathOf(dataset);
    private readonly string _receipts = $"{dataset}/_imports/";
    private ulong _deliveries;
    private ulong _log;
    private bool _hasList;

    public void Add(ObjectInfo file)
    {
        _hasList |= file.Path == _listPath;
        if (DeltaPath.IsOfLog(file.Path)) _log ^= Hash(file);
        else if (file.Path.StartsWith(_receipts, StringComparison.Ordinal) || ArrivalFolder.IsDelivery(file.Path))
            _deliveries ^= Hash(file);
    }

    /// <summary>
    /// The hash. A listed file may be committed by its writer, and its entry may expire, so then the log and the day count.
    /// </summary>
    public string At(DateTimeOffset now) => _hasList ? $"{_deliveries:x}-{_log:x}-{now.UtcDateTime.DayOfYear:x}" : $"{_deliveries:x}";

    private static ulong Hash(ObjectInfo file) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{file.Path}\0{file.ETag}")));
}
