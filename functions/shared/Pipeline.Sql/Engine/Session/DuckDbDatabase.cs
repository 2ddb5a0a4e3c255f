using System.Globalization;
using DuckDB.NET.Data;

namespace Pipeline.Sql;

/// <summary>An in-memory database with the settings that all sessions share, and the functions that have been defined in it.</summary>
internal sealed class DuckDbDatabase : IDisposable
{
    // Answers must not depend on the machine that a task happens to run on, nor on an older file of the same name.
    // Nor may they depend on the size of a partition: DuckDB's ASOF join for few rows treats nulls differently.
    // A column of GeoParquet is BLOB in every other file: well-known binary, which needs an extension to be more.
    private const string SetUp = """
        SET GLOBAL TimeZone = 'UTC'; SET GLOBAL enable_external_file_cache = false; SET GLOBAL asof_loop_join_threshold = 0;
        SET GLOBAL enable_geoparquet_conversion = false;
        """;

    private static readonly string s_settings = new DuckDBConnectionStringBuilder
    {
        DataSource = ":memory:",
        AutoinstallKnownExtensions = false,
        AutoloadKnownExtensions = false,
        AllowCommunityExtensions = false,
        AllowPersistentSecrets = false,
        ErrorsAsJson = true,

        // Otherwise json_serialize_sql refuses what DuckDB's oldest format could not store, such as a cast to an ENUM.
        StorageCompatibilityVersion = "latest",
    }.ConnectionString;

    private static readonly ReaderWriterLockSlim s_closing = new();

    // A process that ends unloads DuckDB: what goes on in the background ends first, and nothing begins any more.
    static DuckDbDatabase() => AppDomain.CurrentDomain.ProcessExit += (_, _) => s_closing.TryEnterWriteLock(TimeSpan.FromSeconds(2));

    /// <summary>Opens one, which takes some 15 ms, and runs further settings in it.</summary>
    public DuckDbDatabase(DuckDbSessionOptions options, string moreSettings = "")
    {
        Connection = new DuckDBConnection(string.Create(
            CultureInfo.InvariantCulture, $"{s_settings};threads={Math.Max(1, options.Threads)};memory_limit={options.MemoryLimitBytes}B"));
        try
        {
            Connection.Open();
            TimestampCasts.Register(Connection.NativeConnection);
            var spill = options.TempDirectory is null ? 0 : options.SpillLimitBytes;
            var limit = spill is { } bytes ? $"SET max_temp_directory_size = '{SqlText.Number(bytes)}B';" : "";
            using var command = Connection.CreateCommand();
            command.CommandText = $"{SetUp} SET temp_directory = {SqlText.Literal(options.TempDirectory ?? "")}; {limit} {moreSettings}";
            command.ExecuteNonQuery();
        }
        catch
        {
            Connection.Dispose();
            throw;
        }
    }

    /// <summary>The connection that keeps it open.</summary>
    public DuckDBConnection Connection { get; }

    /// <summary>The macros of Spark's dialect and the app's own functions that it has.</summary>
    public HashSet<string> Functions { get; } = new(StringComparer.OrdinalIgnoreCase);

    public bool HasSizeGuards { get; set; }

    public bool HasJsonFunctions { get; set; }

    public bool HasJsonMacros { get; set; }

    /// <summary>The statements that confine a database for good.</summary>
    public static string Confinement(IEnumerable<string> paths, IEnumerable<string> folders) => $"""
        SET allowed_paths = {SqlText.Literals(WithPatterns(paths))};
        SET allowed_directories = {SqlText.Literals(WithPatterns(folders))};
        SET enable_external_access = false;
        SET lock_configuration = true
        """;

    /// <summary>Closes it in the background, as that takes some 5 ms. No statement may run in it.</summary>
    public void Dispose() => ThreadPool.QueueUserWorkItem(_ =>
    {
        s_closing.EnterReadLock();
        try
        {
            Connection.Dispose();
        }
        finally
        {
            s_closing.ExitReadLock();
        }
    });

    // DuckDB checks a pattern before it matches it, and then the file.
    private static IEnumerable<string> WithPatterns(IEnumerable<string> paths) =>
        paths.SelectMany(path => new[] { path, SqlText.Pattern(path) }).Distinct();
}
