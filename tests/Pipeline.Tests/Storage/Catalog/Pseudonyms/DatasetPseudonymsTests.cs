using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Pseudonyms;

/// <summary>Real values of a pseudonymised column are in no file of the store, whatever way they came.</summary>
[Trait("Tier", "Full")]
public sealed class DatasetPseudonymsTests : IDisposable
{
    private const string Anna = "anna.canary@example.org";

    private readonly PseudonymBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Upload_PseudonymisedColumn_HasPseudonymsAndTheOtherColumnsAsTheyWere(bool waits)
    {
        await _bed.SetAsync("people", "Email");

        await _bed.UploadAsync("people", "a.csv", $"id,email,amount\n1,{Anna},2.5\n2,,3\n3,{Anna},4\n", waits);

        var pseudonym = await _bed.OfAsync(Anna);
        Assert.Equal([$"1 {pseudonym} 2.5", "2 - 3.0", $"3 {pseudonym} 4.0"], await _bed.RowsAsync("people", "concat(id, ' ', coalesce(email, '-'), ' ', amount::double)"));
        Assert.Empty(_bed.FilesWith("canary"));
    }

    [Fact]
    public async Task Copied_FilesWithRealValues_AreSeenByNobodyUntilTheyHaveJoined()
    {
        await _bed.SetAsync("people", "email");
        await _bed.UploadAsync("people", "a.csv", $"id,email\n1,{Anna}\n");

        await _bed.CopyAsync("people/b.parquet", $"select 2::bigint as id, '{Anna}' as email");
        Assert.Single(await _bed.RowsAsync("people", "email"));
        await _bed.Get<DatasetWriter>().Completer.CompleteAsync("people", null, replace: false, default);

        Assert.Equal([await _bed.OfAsync(Anna), await _bed.OfAsync(Anna)], await _bed.RowsAsync("people", "email"));
        Assert.Empty(_bed.FilesWith("canary"));
        // The same name again takes the place of its rows.
        await _bed.CopyAsync("people/b.parquet", "select 3::bigint as id, 'ben' as email");
        await _bed.Get<DatasetWriter>().Completer.CompleteAsync("people", null, replace: false, default);
        Assert.Equal(["1", "3"], await _bed.RowsAsync("people", "id"));
    }

    [Fact]
    public async Task Copied_FilesToANewDataset_CountOnceTheyHaveJoined()
    {
        await _bed.SetAsync("people", "email");
        await _bed.CopyAsync("people/b.parquet", $"select '{Anna}' as email");

        Assert.Empty(await _bed.RowsAsync("people", "email"));
        Assert.Equal(0, Assert.Single(await _bed.Get<DatasetCatalog>().ListAsync(default)).Files);
        await _bed.Get<DatasetWriter>().CompleteAsync("people", default);

        Assert.Equal([await _bed.OfAsync(Anna)], await _bed.RowsAsync("people", "email"));
        Assert.Empty(_bed.FilesWith("canary"));
    }

    [Theory]
    [InlineData("42::bigint", "42.0::double", "42")]
    [LongData("42::smallint", "42.00::decimal(10,2)", "42")]
    [LongData("'42'", "42::hugeint", "42")]
    [InlineData("date '2026-01-31'", "timestamp '2026-01-31 00:00:00'", "2026-01-31")]
    [LongData("timestamp '2026-01-31 10:00:00'", "timestamptz '2026-01-31 10:00:00+00'", "2026-01-31 10:00:00")]
    [LongData("uuid 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", "A0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11")]
    public async Task Values_EqualInSeveralTypes_JoinAcrossDatasets(string one, string other, string text)
    {
        await _bed.SetAsync("a", "id");
        await _bed.SetAsync("b", "id");
        await _bed.CopyAsync("a/a.parquet", $"select {one} as id");
        await _bed.CopyAsync("b/b.parquet", $"select {other} as id");
        await _bed.Get<DatasetWriter>().CompleteAsync("a", default);
        await _bed.Get<DatasetWriter>().CompleteAsync("b", default);

        var pseudonym = await _bed.OfAsync(PseudonymText.OfText(text));
        Assert.Equal([pseudonym], await _bed.RowsAsync("a", "id"));
        Assert.Equal([pseudonym], await _bed.RowsAsync("b", "id"));
    }

    [Fact]
    public async Task Set_DatasetWithRows_RewritesThemInOneCommitAndLeavesNoEarlierVersion()
    {
        await _bed.UploadAsync("people", "a.csv", $"id,email\n1,{Anna}\n");
        await _bed.UploadAsync("people", "b.csv", "id,email\n2,ben.canary@example.org\n", waits: true);
        await _bed.UploadAsync("people", "b.csv", "id,email\n3,cleo.canary@example.org\n");
        Assert.NotEmpty(_bed.FilesWith("canary"));

        await _bed.SetAsync("people", "email", "ID");

        Assert.Equal(new[] { await _bed.OfAsync(Anna), await _bed.OfAsync("cleo.canary@example.org") }.Order(StringComparer.Ordinal), await _bed.RowsAsync("people", "email"));
        Assert.Equal(new[] { await _bed.OfAsync("1"), await _bed.OfAsync("3") }.Order(StringComparer.Ordinal), await _bed.RowsAsync("people", "id"));
        Assert.Empty(_bed.FilesWith("canary"));
        await _bed.UploadAsync("people", "c.csv", "id,email\n4,dora\n");
        Assert.Equal(3, (await _bed.RowsAsync("people", "email")).Count);
    }

    [Fact]
    public async Task Rewrite_AfterARotation_MapsOldRowsSoThatJoinsGoOn()
    {
        await _bed.SetAsync("people", "email");
        await _bed.UploadAsync("people", "a.csv", $"email\n{Anna}\n");
        var before = await _bed.OfAsync(Anna);

        await _bed.Get<PseudonymKeys>().ChangeAsync(ring => { ring.Rotate(); return 0; }, default);
        await _bed.UploadAsync("people", "b.csv", $"email\n\"{Anna}\"\n");
        Assert.Equal(2, (await _bed.RowsAsync("people", "email")).Distinct().Count());
        await _bed.Get<PseudonymRewriter>().RewriteAsync("people", TimeSpan.MaxValue, default);

        Assert.Equal([await _bed.OfAsync(Anna), await _bed.OfAsync(Anna)], await _bed.RowsAsync("people", "email"));
        Assert.Empty(_bed.FilesWith(before));
    }

    [Fact]
    public async Task Upload_WithoutTheColumn_IsRefusedAndSaysWhatToDo()
    {
        await _bed.SetAsync("people", "email");

        var missing = await Assert.ThrowsAsync<SchemaMismatchException>(() => _bed.UploadAsync("people", "a.csv", "id,emial\n1,canary\n"));
        Assert.Contains("Did you mean 'emial'?", missing.Message, StringComparison.Ordinal);
        var folder = await Assert.ThrowsAsync<InvalidObjectNameException>(() => _bed.UploadAsync("people", "email=canary/a.csv", "id\n1\n"));
        Assert.Contains("Store the column in the files", folder.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidObjectNameException>(() => _bed.UploadAsync("people", "canary.txt", "canary"));
        Assert.Empty(_bed.FilesWith("canary"));
    }

    [Fact]
    public async Task Set_ColumnThatTheDatasetLacks_IsRefusedAndChangesNothing()
    {
        await _bed.UploadAsync("people", "a.csv", "id,email\n1,anna\n");

        var fault = await Assert.ThrowsAsync<SchemaMismatchException>(() => _bed.SetAsync("people", "mail"));

        Assert.Contains("Did you mean 'email'?", fault.Message, StringComparison.Ordinal);
        Assert.Equal(["anna"], await _bed.RowsAsync("people", "email"));
    }

    [Fact]
    public async Task Ring_WithASecret_IsReadWithItAlone()
    {
        const string secret = "0123456789abcdef0123456789abcdef";
        using var one = new PseudonymBed(secret);
        var pseudonym = await one.OfAsync("anna");

        using (var other = new PseudonymBed($"another-secret-of-more-than-32-characters, {secret}", one)) Assert.Equal(pseudonym, await other.OfAsync("anna"));
        using var without = new PseudonymBed(shared: one);
        Assert.Contains(PseudonymKeys.Setting, (await Assert.ThrowsAsync<StorageException>(() => without.OfAsync("anna"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ring_ForgottenByOneHost_IsForgottenByAll()
    {
        using var other = new PseudonymBed(shared: _bed);
        var before = await _bed.OfAsync("anna");
        Assert.Equal(before, await other.Get<PseudonymKeys>().ChangeAsync(ring => ring.Forget("anna"), default));

        using var third = new PseudonymBed(shared: _bed);
        Assert.NotEqual(before, await third.OfAsync("anna"));
    }

    [Fact]
    public async Task Ring_ChangedByAnotherInstance_IsReloadedWithinSeconds()
    {
        var (time, settings) = (new FakeTimeProvider(), new ConfigurationBuilder().Build());
        using PseudonymKeys here = new(_bed.Store, settings, time), there = new(_bed.Store, settings, time);
        var before = (await here.GetAsync(default)).Of("anna");

        await there.ChangeAsync(ring => ring.Forget("anna"), default);
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.NotEqual(before, (await here.GetAsync(default)).Of("anna"));
    }
}
