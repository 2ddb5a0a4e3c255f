using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Storage.TableFiles;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>COPY INTO with files whose columns differ, and with bad files.</summary>
public sealed class CopyOptionsTests : IDisposable
{
    private const string Copy = "copy into t from 'lake:in'";
    private const string Merge = " copy_options ('mergeSchema' = 'true')";
    private const string Skip = " on_error = skip_file";

    private readonly LakeBed _lake = new(isRemote: true);

    public static TheoryData<string> Formats => ["csv", "jsonl", "avro", "parquet"];

    public void Dispose() => _lake.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Formats))]
    public async Task Files_WithAndWithoutAColumn_AreLoadedTogether_AndAddOneOnlyIfAsked(string format)
    {
        await _lake.SqlAsync("create table t (id int, rate decimal(3,1) default 0.5, note varchar)");
        Write($"a.{format}", ("id", 1));
        Write($"b.{format}", ("RATE", 7), ("id", 2), ("note", "x"));
        Assert.Contains("null in their rows: 'note'.", await _lake.WarningsAsync(Copy), StringComparison.Ordinal);

        Write($"d.{format}", ("id", 4), ("added", 9));
        Assert.Contains("mergeSchema", await _lake.Bed.RejectionAsync(Copy), StringComparison.Ordinal);
        Write($"c.{format}", ("id", 3));
        Assert.Contains("New in the table: 'added'.", await _lake.WarningsAsync(Copy + Merge), StringComparison.Ordinal);

        Assert.Equal("1,0.5,-,- 2,7.0,x,- 3,0.5,-,- 4,0.5,-,10", await _lake.SqlAsync("select id, rate, note, added + 1 from t"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Formats))]
    public async Task BadFiles_AreListed_AndLoadedOnceWhenCorrected(string format)
    {
        await _lake.SqlAsync("create table t (id int not null, n int check (n > 0))");
        _lake.Write($"a.{format}", "Obj\u0001\"{"u8.ToArray());
        Write($"b.{format}", ("id", 2), ("n", "2.5"));
        Write($"c.{format}", ("n", 3));
        Write($"d.{format}", ("id", 4), ("n", -1));
        Write($"e.{format}", ("id", 5), ("other", 1));
        Write($"f.{format}", ("id", 6), ("n", 6));

        await _lake.Bed.CheckAsync(await StatementRuns.SpecAsync(Copy + Skip));
        var warnings = await _lake.WarningsAsync(Copy + Skip);

        Assert.All(
            (string[])["a.", @"b\..*2\.5", @"c\..*NOT NULL", @"d\..*constraint", @"e\..*no column 'other'"],
            pattern => Assert.Matches($"Skipped 'lake:in/{pattern}", warnings));
        Write($"b.{format}", ("id", 2), ("n", 2));
        Assert.StartsWith("2,", await _lake.SqlAsync(Copy + Merge + Skip), StringComparison.Ordinal);
        Assert.StartsWith("0,", await _lake.SqlAsync(Copy + Skip), StringComparison.Ordinal);
        Assert.Equal("2,2,- 5,-,1 6,6,-", await _lake.SqlAsync("from t"));
    }

    [Fact]
    public async Task LaterFile_WithAnUnknownColumn_FailsTheRun()
    {
        await _lake.SqlAsync("create table t (id int)");
        Write("a.csv", ("id", 1));
        Write("b.csv", ("id", 2), ("other", 1));

        Assert.Contains("no column 'other', which 'lake:in/b.csv' has", await _lake.SqlAsync(Copy), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task OverlappingRuns_ThatAddAColumn_LoadTheFileOnce()
    {
        await _lake.SqlAsync("create table t (id int)");
        Write("a.csv", ("id", 1), ("added", 2));
        var first = await _lake.Bed.BeginAsync(Copy + Merge + Skip);

        await _lake.SqlAsync(Copy + Merge + Skip);
        await _lake.Bed.EndAsync(first);

        Assert.Equal("1,2", await _lake.SqlAsync("from t"));
    }

    [Fact]
    public void Options_OfASchedule_SurviveItsSql_AndAreNotStoredByDefault()
    {
        var load = new LoadClause("lake:in", ChangedFiles.Skip) { MergesSchema = true, SkipsBadFiles = true };

        Assert.Equal(load, LoadClause.ParseStatement(new SqlTokens(load.ToSql("t")[LoadClause.Keywords.Length..])).Load);
        Assert.Equal("""{"Source":"lake:in","OnChange":0}""", JsonSerializer.Serialize(new LoadClause("lake:in", ChangedFiles.Fail)));
    }

    // One row of integers and strings.
    private void Write(string name, params (string Name, object Value)[] row)
    {
        if (Path.GetExtension(name) == ".avro")
        {
            var schema = AvroFiles.Record([.. row.Select(cell => (cell.Name, cell.Value is int ? "'long'" : "'string'"))]);
            _lake.Write(name, AvroFiles.Write(schema, [[.. row.Select(cell => cell.Value)]]));
            return;
        }

        _lake.Write(name, Path.GetExtension(name) switch
        {
            ".csv" => $"{string.Join(',', row.Select(cell => cell.Name))}\n{string.Join(',', row.Select(cell => cell.Value))}\n",
            ".jsonl" => JsonSerializer.Serialize(row.ToDictionary()),
            _ => $"SELECT {string.Join(',', row.Select(cell => $"'{cell.Value}'{(cell.Value is int ? "::INT" : "")} AS {cell.Name}"))}",
        });
    }
}
