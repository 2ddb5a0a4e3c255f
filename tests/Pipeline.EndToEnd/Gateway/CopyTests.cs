using System.Text;
using Npgsql;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>COPY to and from the client.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class CopyTests(GatewaySite site)
{
    private const string Columns = """
        (id int, b bool, i bigint, r real, x float8, n numeric(38, 18), s text, y bytea, d date, t timestamp, z timestamptz,
          a text[], v int[])
        """;

    // Above 2^53, PostgreSQL prints a few doubles with one more digit than they need.
    private const string RandomRows = """
        select setseed(0.5);
        insert into source select g, random() < 0.5, ((random() - 0.5) * 9e18)::bigint + g, random() * 10 ^ (g % 14 - 7),
          (random() - 0.5) * 10 ^ (g % 40 - 23), random()::numeric * 1234567.123456789, s, decode(md5(s), 'hex'),
          date '2000-01-01' + g * 99, timestamp '1969-01-01' + random() * interval '900 days',
          timestamptz '2024-01-01' + random() * interval '900 days', array[s, null], array[g, -g]
        from generate_series(1, 200) g, lateral (select coalesce(string_agg(
          (array['"', chr(39), ',', ';', '\', '\N', '\.', e'\t', e'\n', e'\r', '|', '^', '1', 'é', '😀',
            'NULL', ' '])[1 + random() * 16],
          ''), '') as s from generate_series(1, g % 5)) texts;
        insert into source (id, x, a) values (0, 'NaN', '{}'), (-1, '-Infinity', null)
        """;

    [Theory]
    [InlineData("")]
    [InlineData("(format binary)")]
    [InlineData("(format csv, header)")]
    [LongData(@"with delimiter as ';' null 'NULL' csv quote '^' escape e'\\'")]
    [LongData("(delimiter '|', null '')")]
    public async Task Data_OfPostgres_ComesBackUnchanged(string options)
    {
        await using var theirs = await ScratchPostgres.CreateAsync();
        await using var ours = await site.OpenPostgresAsync("submitter");
        const string Create = $"set time zone 'America/St_Johns'; create temp table source {Columns}";
        await theirs.Connection.ExecuteAsync($"{Create}; {RandomRows}");
        await ours.ExecuteAsync(Create);
        var export = $"copy (select * from source order by id) to stdout {options}";
        var data = await ReadAsync(theirs.Connection, export);

        await WriteAsync(ours, $"copy source from stdin {options}", data, pieceBytes: 7);

        Assert.Equal(Encoding.Latin1.GetString(data), Encoding.Latin1.GetString(await ReadAsync(ours, export)));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Rows_OfSeveralBatches_AreOneCommitOrNone()
    {
        await using var connection = await site.OpenPostgresAsync("submitter");
        await connection.ExecuteAsync("create table loaded (id int not null, text text, kind int default 7)");
        var rows = string.Concat(Enumerable.Range(1, 25_000).Select(id => $"{id},{new string('x', 100)}\r\n"));
        const string Copy = "copy Loaded (ID, text) from stdin csv";

        var error = await Assert.ThrowsAsync<PostgresException>(() => WriteAsync(connection, Copy, Encoding.UTF8.GetBytes($"{rows},x")));
        await WriteAsync(connection, Copy, Encoding.UTF8.GetBytes(rows));

        Assert.Equal("23502", error.SqlState);
        Assert.Equal("25000|312512500|7", await connection.TextAsync("select count(*), sum(id), min(kind) from loaded"));
        Assert.Equal(2, (await site.App.Http.GetFromJsonAsync<object[]>("api/datasets/loaded/history"))!.Length);
        Assert.Equal("", await connection.TextAsync("select relname from pg_class where relpersistence = 't'"));
    }

    [Fact]
    public async Task Values_InOtherSpellings_MeanWhatTheyDoInPostgres()
    {
        await using var connection = await site.OpenPostgresAsync("submitter", "Timezone=Europe/Berlin");
        await connection.ExecuteAsync("create temp table spelled (i int, n numeric(5, 2), b bool, z timestamptz, s text)");

        await WriteAsync(connection, "copy spelled from stdin", "007\t+015e-1\ton\t2026-07-01 10:00\t\\303\\xa9\n\\.\n"u8.ToArray());
        await Assert.ThrowsAsync<PostgresException>(() => WriteAsync(connection, "copy spelled (z) from stdin", "01/02/03"u8.ToArray()));

        Assert.Equal("7|1.50|t|2026-07-01 10:00:00+02|é", await connection.TextAsync("select * from spelled"));
    }

    [Theory]
    [InlineData("submitter", "csv", "1,2\n3\n", "22P04")]
    [InlineData("submitter", "csv", "1,\"2", "22P04")]
    [InlineData("submitter", "csv", "1,2\n\\.\n3,4\n", "22P04")]
    [InlineData("submitter", "(format csv, header match)", "amount,id\n1,2\n", "22P04")]
    [InlineData("submitter", "binary", "This is not the binary format.", "22P04")]
    [InlineData("submitter", "csv", "1.5,2\n", "22P02")]
    [InlineData("submitter", "csv", "1,2.001\n", "22000")]
    [InlineData("analyst", "csv", "1,2\n", "42501")]
    public async Task Data_ThatIsRejected_WritesNothing(string role, string options, string data, string state)
    {
        await using var connection = await site.OpenAsync(role);

        var error = await Assert.ThrowsAsync<PostgresException>(
            () => WriteAsync(connection, $"copy sales (id, amount) from stdin {options}", Encoding.UTF8.GetBytes(data)));

        Assert.Equal(state, error.SqlState);
        Assert.Equal(10L, await connection.ScalarAsync("select count(*) from sales"));
    }

    private static async Task<byte[]> ReadAsync(NpgsqlConnection connection, string sql)
    {
        using var data = new MemoryStream();
        await using var stream = sql.Contains("binary") ? await connection.BeginRawBinaryCopyAsync(sql)
            : ((StreamReader)await connection.BeginTextExportAsync(sql)).BaseStream;
        await stream.CopyToAsync(data);
        return data.ToArray();
    }

    private static async Task WriteAsync(NpgsqlConnection connection, string sql, byte[] data, int pieceBytes = 1 << 20)
    {
        await using var stream = sql.Contains("binary") ? await connection.BeginRawBinaryCopyAsync(sql)
            : ((StreamWriter)await connection.BeginTextImportAsync(sql)).BaseStream;
        foreach (var piece in data.Chunk(pieceBytes))
        {
            await stream.WriteAsync(piece);
            await stream.FlushAsync();
        }
    }
}
