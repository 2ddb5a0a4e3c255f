using System.Collections.Concurrent;
using System.Text;
using BitFaster.Caching;
using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>Names the folders of a table's partitions. People and some programs look at them; the values are in the log.</summary>
/// <remarks>
/// Windows and macOS take <c>city=Paris</c> and <c>city=paris</c> for one folder. So in a directory, on every system, the value that comes
/// second is escaped in full, as <c>city=%70%61%72%69%73</c>. Readers of Hive-style folders decode that to the same value.
/// </remarks>
internal static class PartitionFolders
{
    private const int HashDigits = 32;

    // For each folder, the names in it by any case, with those that were chosen but may not be written yet.
    private static readonly ICache<string, ConcurrentDictionary<string, string>> s_taken =
        new ConcurrentLruBuilder<string, ConcurrentDictionary<string, string>>()
            .WithCapacity(4096).WithAtomicGetOrAdd().WithExpireAfterAccess(TimeSpan.FromMinutes(1)).Build();

    /// <summary>The folders of a partition below its table's, each with its slash.</summary>
    public static string Of(IObjectStore store, string dataset, IEnumerable<KeyValuePair<string, string?>> values)
    {
        var folders = "";
        foreach (var (column, value) in values)
        {
            var spellings = Spellings(column, value).Where(name => name.Length <= ObjectName.MaxSegmentBytes);
            var name = store.Innermost() is DirectoryObjectStore directory
                ? Claim(Path.Combine(directory.FolderOf(DatasetFolders.Container), dataset, folders), spellings)
                : spellings.FirstOrDefault();
            folders += $"{name ?? Hashed(column, value)}/";
        }

        return folders;
    }

    /// <summary>A value with each of its bytes escaped.</summary>
    public static string Escaped(string value) =>
        string.Concat(Encoding.UTF8.GetBytes(value).Select(b => $"%{Convert.ToHexString([b])}"));

    private static string? Claim(string parent, IEnumerable<string> spellings)
    {
        var taken = s_taken.GetOrAdd(parent, ReadNames);
        return spellings.FirstOrDefault(name => taken.GetOrAdd(name, name) == name);
    }

    private static ConcurrentDictionary<string, string> ReadNames(string parent)
    {
        var names = new ConcurrentDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var name in DirectoryListing.Names(parent).Order(StringComparer.Ordinal)) names.TryAdd(name, name);
        return names;
    }

    private static IEnumerable<string> Spellings(string column, string? value)
    {
        yield return HivePartition.Format(KeyOf(column), value);
        if (value is not null) yield return $"{KeyOf(column)}={Escaped(value)}";
        else yield return $"{KeyOf(column)}=NULL";
    }

    private static string Hashed(string column, string? value) => $"{KeyOf(column)}={HexDigest.Of(value ?? "", HashDigits)}";

    private static string KeyOf(string column) => ObjectName.IsSegment($"{column}=") ? column : HivePartition.Format("", column)[1..];
}
