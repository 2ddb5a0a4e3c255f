using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Delta tables with variants, intervals and unknown types.</summary>
public sealed class ReadOnlyTypeTests
{
    // {"a": 1}, as Spark 4.0 stores it.
    private const string Plain = "{value: unhex('02010000020C01'), metadata: unhex('0101000161')}";
    private const string Annotated = "{a: 'x'}::VARIANT";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("'variant'", "v ->> 'a', v is null", "-,true 1,false x,false", $"unnest([{Plain}, NULL])", Annotated)]
    [InlineData("'variant'", "v is null", "true", "{value: unhex('00'), metadata: unhex('010000')}")]
    [InlineData("{'type':'array','elementType':'variant','containsNull':true}", "v[1] ->> 'a'", "1", $"[{Plain}]")]
    [InlineData("'variant'", "v", "shredded variants without", "{metadata: unhex('010000'), value: NULL::BLOB, typed_value: 1}")]
    [InlineData("'interval day to second'", "v where v < interval 2 days", "37:30:00", "135000000000")]
    [InlineData("'interval year to month'", "v where v > interval 1 year", "1 year 2 months", "14")]
    [InlineData("'geometry(4326)'", "v", "Column 'v' has the unsupported type 'geometry(4326)'", "1")]
    [InlineData("{'type':'udt'}", "v", "unsupported type 'udt'", "{size: 1}")]
    public async Task Column_IsReadOrFailsAlone(string type, string select, string expected, params string[] files)
    {
        using var lake = new LakeBed(isRemote: true);
        WriteTable(lake, type, files);

        Assert.Contains(expected, await lake.SqlAsync($"from 'lake:in' select {select}"), StringComparison.Ordinal);
        Assert.Equal("42", await lake.SqlAsync("select distinct * exclude (v) from 'lake:in'"));
        Assert.Equal("true", await lake.SqlAsync("select count(*) > 0 from 'lake:in'"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Variant_NestedTooDeeply_FailsTheQuery(bool isAnnotated, bool isRemote)
    {
        using var lake = new LakeBed(isRemote);
        // Most values are numbers, so DuckDB does not shred the deep one into the schema.
        WriteTable(lake, "'variant'", isAnnotated ? $"unnest(['1', '2', '3', '{new string('[', 65)}{new string(']', 65)}'])::JSON::VARIANT"
            : "{value: unhex(repeat('030100FF', 65) || '00'), metadata: unhex('010000')}");

        Assert.Contains(Nesting.TooDeep, await lake.SqlAsync("select v from 'lake:in'"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dataset_WithSuchAColumn_IsNotWritten()
    {
        using var lake = new LakeBed();
        WriteTable(lake, "'interval month'", "1", "2");
        Directory.CreateDirectory(lake.Bed.Folder["datasets"]);
        Directory.Move(Path.GetDirectoryName(lake.PathOf("0.parquet"))!, lake.Bed.Folder["datasets", "t"]);

        Assert.Contains("does not write", await lake.Bed.RejectionAsync("insert into t (id) values (1)"), StringComparison.Ordinal);
        Assert.Equal("1 month 2 months", await lake.SqlAsync("select v from t"));
    }

    private static void WriteTable(LakeBed lake, string type, params string[] files)
    {
        object[] fields = [new { name = "id", type = "long" }, new { name = "v", type = JsonNode.Parse(type.Replace('\'', '"')) }];
        string[] features = type.Contains("variant", StringComparison.Ordinal) ? ["variantType"] : [];
        var schemaString = JsonSerializer.Serialize(new { type = "struct", fields });
        List<object> actions =
        [
            new { protocol = new { minReaderVersion = 3, minWriterVersion = 7, readerFeatures = features, writerFeatures = features } },
            new { metaData = new { id = "t", schemaString, partitionColumns = Array.Empty<string>(), configuration = new { } } },
        ];
        foreach (var (index, value) in files.Index())
        {
            var path = $"{index}.parquet";
            lake.Write(path, $"SELECT 42::BIGINT AS id, {value} AS v");
            actions.Add(new { add = new { path, size = new FileInfo(lake.PathOf(path)).Length, partitionValues = new { } } });
        }

        lake.Write($"_delta_log/{0:D20}.json", string.Join('\n', actions.Select(action => JsonSerializer.Serialize(action))));
    }
}
