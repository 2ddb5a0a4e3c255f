using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Subjects;

/// <summary>What is taken out of documents, lists and lines of JSON, and what stays.</summary>
public sealed class SubjectObjectsTests : IDisposable
{
    private readonly DatasetBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("spec.json", "anna@x.org", """{"query":"select * from t where e = 'anna@x.org'","n":1}""", """{"query":"select * from t where e = '[erased]'","n":1}""")]
    [InlineData("spec.json", "anna@x.org", """{"query":"select 'joanna@x.org'"}""", null)]
    [InlineData("spec.json", "4711", """{"parameters":{"WHO":4711,"price":4711}}""", """{"parameters":{"WHO":"[erased]","price":4711}}""")]
    [InlineData("spec.json", "4711", """{"query":"select * from t where price = 4711"}""", null)]
    [InlineData("spec.json", "4711", """{"query":"select * from t where who = 4711"}""", """{"query":"select * from t where who = [erased]"}""")]
    [InlineData("alerts.json", "Zoë Ünal", """[{"row":{"who":"Zoë Ünal"}},{"row":{"who":"Zoë"}}]""", """[{"row":{"who":"Zoë"}}]""")]
    [InlineData("alerts.json", "Zoë Ünal", """[{"row":{"who":"Zoë Ünal"}}]""", "")]
    [InlineData("events.jsonl", "anna@x.org", "{\"body\":\"anna@x.org,\"}\n{\"bodyBase64\":\"/2FubmFAeC5vcmc=\"}\n{\"body\":\"ben\"}\n", "{\"body\":\"ben\"}\n")]
    [InlineData("error.txt", "anna@x.org", "Could not convert 'anna@x.org' to INT32", "Could not convert '[erased]' to INT32")]
    public async Task Erase_AnObject_LeavesTheRest(string name, string value, string text, string? left)
    {
        await _bed.Store.WriteAsync("jobs", name, new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);
        var objects = new SubjectObjects(_bed.Store, _bed.Footers, new ParquetFetcher(_bed.Store, _bed.Footers), TimeProvider.System);
        var file = (await _bed.Store.FindAsync("jobs", name, default))!;
        var subject = new DataSubject([new SubjectKey("who", value)]);

        Assert.Equal(left is not null, await objects.FindAsync(file, subject, null, default) > 0);
        Assert.Equal(left is not null, await objects.EraseAsync(file, subject, default));

        var now = await _bed.Store.TryReadAllAsync("jobs", name, default);
        Assert.Equal(left ?? text, now is null ? "" : Encoding.UTF8.GetString(now));
    }
}
