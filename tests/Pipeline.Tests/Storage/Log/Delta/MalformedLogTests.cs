using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Deep or corrupt parts of an uploaded Delta log are rejected with a message.</summary>
public sealed class MalformedLogTests
{
    private const string Struct = """{"type":"struct","fields":[{"name":"a","type":""";
    private const string List = """{"type":"array","elementType":""";

    [Theory]
    [InlineData(Struct, "}]}", 64)]
    [InlineData(List, "}", 16)]
    public void Parse_NestedColumn_IsReadUpToTheLimit(string open, string close, int limit)
    {
        var columns = DeltaSchema.Parse("t", Schema(limit));

        Assert.Equal(columns.Single().SqlType, DeltaSchema.Parse("t", DeltaSchema.Write(columns)).Single().SqlType);
        AssertTooDeep(Schema(limit + 1));
        AssertTooDeep(Schema(30_000));

        string Schema(int depth) => Struct + Nested.Text(open, "\"long\"", close, depth) + "}]}";
    }

    [Theory]
    [InlineData("STRUCT(a ", ")")]
    [InlineData("", "[]")]
    public void Parse_DeepTypeInMetadata_IsRejected(string open, string close) =>
        AssertTooDeep($"{Struct}\"long\",\"metadata\":{{\"pipeline.type\":\"{Nested.Text(open, "INT", close, 100_000)}\"}}}}]}}");

    [Theory]
    [InlineData("INT) AS a, CAST((SELECT 1) AS INT")]
    [InlineData("INT; SELECT 1")]
    [InlineData("DECIMAL(9 -- ")]
    public void Parse_SqlInTypeMetadata_IsRejected(string type)
    {
        var schema = $"{Struct}\"long\",\"metadata\":{{\"pipeline.type\":\"{type}\"}}}}]}}";

        Assert.Contains("column 'a' has an invalid type", Assert.Throws<DeltaException>(() => DeltaSchema.Parse("t", schema)).Message);
    }

    [Theory]
    [InlineData("ENUM('it''s', 'a;b')")]
    [InlineData("STRUCT(\"größe (m)\" UUID, b MAP(VARCHAR, UBIGINT[]))")]
    public void Parse_TypeWithQuotedParts_IsAccepted(string type) =>
        Assert.Single(DeltaSchema.Parse("t", DeltaSchema.Write([DeltaColumn.Of("a", type)])));

    [Fact]
    public Task Parse_MutatedSchema_IsReadOrRejected()
    {
        var schema = DeltaSchema.Write([DeltaColumn.Of("a", "STRUCT(b MAP(VARCHAR, UBIGINT[]), c DECIMAL(9,2))")]);
        return FuzzAsync(schema, text => Task.FromResult(DeltaSchema.Parse("t", text)));
    }

    // The inline example of the Delta protocol, in the portable format: rows 3, 4, 7, 11, 18 and 29.
    [Fact]
    public Task Read_MutatedDeletionVector_IsReadOrRejected() => FuzzAsync(
        "^Bg9^0rr910000000000iXQKl0rr91000f55c8Xg0@@D72lkbi5=-{L",
        text => new DeletionVector { StorageType = "i", PathOrInlineDv = text, SizeInBytes = 44, Cardinality = 6 }
            .ReadAsync(new MemoryStore(), "t", default));

    private static void AssertTooDeep(string schema) =>
        Assert.Contains("nested too deeply (more than", Assert.Throws<DeltaException>(() => DeltaSchema.Parse("t", schema)).Message);

    private static Task FuzzAsync(string sample, Func<string, Task> read) =>
        Mutations.CheckAsync(Mutations.Of(seed: 1, 2_000, Encoding.UTF8.GetBytes(sample)), async bytes =>
        {
            try
            {
                await read(Encoding.UTF8.GetString(bytes));
                return true;
            }
            catch (DeltaException)
            {
                return false;
            }
        });
}
