using System.Globalization;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Subjects;

/// <summary>A random dataset with rows of several people, and what it should have without one of them.</summary>
internal sealed class SubjectTable : IDisposable
{
    public const string Dataset = "d";

    private static readonly (string Type, Func<int, string> Value)[] s_kinds =
    [
        ("VARCHAR", i => $"Zoë O'{i}Hara <zoe{i}@example.org>"),
        ("VARCHAR", i => $"名前{i}の人 " + new string('x', 40) + i.ToString(CultureInfo.InvariantCulture)),
        ("VARCHAR", i => $"9f1c3a5e-7b2d-4c6f-8e1a-0123456789a{i}"),
        ("BIGINT", i => (9_123_456_700 + i).ToString(CultureInfo.InvariantCulture)),
        ("INTEGER", i => (1_923_456_70 + i).ToString(CultureInfo.InvariantCulture)),
        ("DECIMAL(18,2)", i => $"81234567{i}.25"),
        ("DOUBLE", i => $"71234567{i}.5"),
        ("DATE", i => $"1931-07-1{i}"),
        ("TIMESTAMPTZ", i => $"1932-08-1{i} 07:31:17.123456+00"),
    ];

    private readonly Random _random;
    private readonly DuckDb _duck = new();
    private readonly (string Type, Func<int, string> Value) _kind;
    private readonly bool _isPartitioned;
    private readonly List<(string Text, bool IsSubject)> _rows = [];
    private int _files;

    public SubjectTable(int seed)
    {
        _random = new Random(seed);
        _kind = s_kinds[seed % s_kinds.Length];
        _isPartitioned = _random.Next(4) == 0;
        Value = _kind.Value(0);
        Subject = new DataSubject([new SubjectKey("WHO", Value)]);
    }

    public DatasetBed Bed { get; } = new();

    public string Value { get; }

    public DataSubject Subject { get; }

    public long Found => _rows.Count(r => r.IsSubject);

    /// <summary>The rows of the others.</summary>
    public IEnumerable<string> Others => _rows.Where(r => !r.IsSubject).Select(r => r.Text).Order(StringComparer.Ordinal);

    /// <summary>Writes files in some commits, of which some replace or compact earlier ones.</summary>
    public async Task FillAsync()
    {
        for (var commit = _random.Next(1, 6); commit > 0; commit--)
        {
            var (added, columns) = (new List<DeltaAdd>(), (IReadOnlyList<ColumnSchema>?)null);
            for (var i = _random.Next(1, 4); i > 0; i--) (var add, columns) = await WriteAsync(added);
            var replaces = _random.Next(5) == 0;
            await Bed.Tables.CommitAsync(Dataset, table => new TableChange("WRITE")
            {
                Added = added,
                Removed = replaces ? [.. table?.Files.Values ?? []] : [],
                Columns = columns,
                PartitionBy = _isPartitioned ? ["who"] : [],
                IsWhole = replaces,
            }, default);
            if (replaces) _rows.RemoveRange(0, _rows.Count - _last);
            _last = 0;
            if (_random.Next(4) == 0) await CompactAsync();
        }
    }

    private int _last;

    private async Task<(DeltaAdd, IReadOnlyList<ColumnSchema>)> WriteAsync(List<DeltaAdd> added)
    {
        var (people, rows) = (_random.Next(1, 7), _random.Next(1, 60));
        var one = _random.Next(people);
        var lines = Enumerable.Range(0, rows).Select(n =>
        {
            var who = _isPartitioned ? one : _random.Next(people + 1);
            var value = who == people ? null : _kind.Value(who);
            var note = _random.Next(5) == 0 ? null : $"note '{_random.Next(1000)}' ünïcode";
            return (Sql: $"SELECT CAST({SqlText.LiteralOrNull(value)} AS {_kind.Type}) AS who, {_rows.Count + n}::BIGINT AS n, {SqlText.LiteralOrNull(note)}::VARCHAR AS note", IsSubject: who == 0);
        }).ToList();
        var sql = string.Join(" UNION ALL ", lines.Select(l => l.Sql));
        var texts = _duck.Rows($"SELECT coalesce(who::VARCHAR, '-') || '|' || n || '|' || coalesce(note, '-') FROM ({sql}) ORDER BY n").Select(r => (string)r[0]!).ToList();
        _rows.AddRange(texts.Zip(lines, (text, line) => (text, line.IsSubject)));
        _last += rows;
        var local = Bed.Folder[$"{++_files}.tmp"];
        _duck.Write($"SELECT {(_isPartitioned ? "* EXCLUDE (who)" : "*")} FROM ({sql}) ORDER BY n", local, "ROW_GROUP_SIZE 2048");
        var folder = _isPartitioned ? $"{HivePartition.Format("who", _kind.Value(one))}/" : "";
        await using (var content = File.OpenRead(local))
            await Bed.Store.WriteAsync("datasets", $"{Dataset}/{folder}w~{_files:x12}-0.parquet", content, WriteCondition.None, default);
        File.Delete(local);
        var file = (await Bed.Store.FindAsync("datasets", $"{Dataset}/{folder}w~{_files:x12}-0.parquet", default))!;
        var footer = await Bed.Footers.ReadAsync(file, default);
        added.Add(DeltaFiles.Describe(Dataset, file, footer, _isPartitioned ? [("who", _kind.Value(one))] : []));
        IReadOnlyList<ColumnSchema> columns = [.. footer.Columns.Select(c => new ColumnSchema(c.Name, c.Type))];
        return (added[^1], _isPartitioned ? [.. columns, new ColumnSchema("who", DeltaTypes.Stored(DuckDbType.Parse(_kind.Type).Text == "TIMESTAMPTZ" ? "TIMESTAMP WITH TIME ZONE" : _kind.Type))] : columns);
    }

    private async Task CompactAsync()
    {
        var id = _random.NextInt64(1L << 47).ToString("x12", CultureInfo.InvariantCulture);
        var files = await Bed.Compactor.PlanAsync(Dataset, id, new CompactionOptions { MinFiles = 2 }, default);
        for (var i = 0; i < files; i++) Assert.True(await Bed.Compactor.WriteAsync(Dataset, id, i, default));
        if (files > 0) Assert.True(await Bed.Compactor.SwitchAsync(Dataset, id, default));
        await Bed.Compactor.FinishAsync(Dataset, id, default);
    }

    public void Dispose()
    {
        _duck.Dispose();
        Bed.Dispose();
    }
}
