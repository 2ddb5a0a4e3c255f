using System.Text.RegularExpressions;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A stored option is a rule, and one shop's folder can have its own.</summary>
[Trait("Tier", "Full")]
public sealed partial class FolderOptionTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Definition = "(day date, amount decimal(9,2)) "
        + "with (date_order = 'dmy', decimal = 'point', new_columns = 'reject', missing_columns = 'reject')";

    private const string Regular = "day,amount\n01/03/2026,1.00\n";
    private const string Irregular = "Tag;Betrag\n03/13/2026;(7,50 €)\nEND\n";
    private const string Rows = "2026-03-01:1.00 2026-03-13:-7.50";

    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task CopiedFile_InAnotherFormat_LoadsAfterItsRemedies_WhichLeaveOtherFoldersStrict()
    {
        var folder = new DeliveryFolder(shared.Cluster, "copied");
        await _session.RunAsync($"create table copied {Definition}");
        await folder.DeliverAsync("Bonn/a.csv", Irregular);

        // Dates, names, amounts, the decimal mark and the trailer.
        for (var step = 0; step < 5 && (await folder.DescribeAsync()).Unloaded is [var listed]; step++)
        {
            await _session.RunAsync([.. Statement().Matches(listed.Reason).Select(match => match.Value).Where(IsForFormat)]);
            await folder.LoadAsync();
        }

        await folder.CopyAsync("leeds/a.csv", Regular);
        await folder.DeliverAsync("leeds/b.csv", "day,amount\n03/14/2026,2.00\n");
        Assert.Equal(Rows, await _session.RunAsync("select day, amount::text from copied"));
        Assert.Contains("SET ('leeds/date_order' = 'mdy')", Assert.Single((await folder.DescribeAsync()).Unloaded!).Reason);

        static bool IsForFormat(string statement) => !statement.Contains("_columns") && !statement.Contains("types =");
    }

    [Fact]
    public async Task UploadsAndCopyInto_FollowTheRulesOfTheirFolders()
    {
        const string OfBonn = "set ('bonn/date_order' = 'mdy', 'bonn/decimal' = 'comma', 'bonn/aliases' = 'Tag AS day, Betrag AS amount', "
            + "'bonn/currency' = '€', 'bonn/negatives' = 'brackets', 'bonn/trailer' = 'END')";
        const string Load = "copy into pulled from 'lake:shops'";
        await _session.RunAsync($"create table sent {Definition}", $"create table pulled {Definition}");
        Write("leeds/a.csv", Regular);
        Write("bonn/march/a.csv", "day,amount\n03/13/2026,2.00\n");

        Assert.Contains("contradicts date_order", $"{await UploadAsync("bonn/march/a.csv", "day,amount\n03/13/2026,2.00\n")}");
        Assert.Contains("""ALTER TABLE "pulled" SET ('shops/bonn/march/date_order' = 'mdy')""", $"{await _session.TryAsync(Load)}");
        Write("bonn/march/a.csv", "day,Betrag\n13/03/2026,2.00\n");
        Assert.Contains("SET ('shops/bonn/march/aliases' = 'Betrag AS amount')", $"{await _session.TryAsync(Load)}");

        Write("bonn/march/a.csv", Irregular);
        await _session.RunAsync($"alter table sent {OfBonn}", $"alter table pulled {OfBonn}", Load);
        await UploadAsync("bonn/march/a.csv", Irregular);
        await UploadAsync("leeds/a.csv", Regular);
        await _session.SendAsync(HttpMethod.Post, "datasets/sent/complete");

        Assert.Equal(Rows, await _session.RunAsync("select day, amount::text from sent"));
        Assert.Equal(Rows, await _session.RunAsync("select day, amount::text from pulled"));
        Assert.Contains("'bonn/trailer' = 'END'", await _session.RunAsync("show create table sent"));

        Task<Reply> UploadAsync(string name, string text) => _session.SendAsync(HttpMethod.Put, $"datasets/sent/files/{name}", text);

        void Write(string name, string text)
        {
            var path = Path.Combine(shared.Cluster.Lake, "shops", name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    [Fact]
    public async Task Option_OfTheInnermostFolder_Wins()
    {
        var folder = new DeliveryFolder(shared.Cluster, "nested");
        await _session.RunAsync($"create table nested {Definition}",
            "alter table nested set ('*/us/date_order' = 'mdy', '2026/us/quebec/date_order' = 'dmy', 'old/missing_columns' = 'allow')");
        foreach (var (amount, shop) in ((string[])["us", "2026/us/ohio", "2026/us/quebec", "2026/usa"]).Index())
            await folder.CopyAsync($"{shop}/a.csv", $"day,amount\n01/03/2026,{amount}\n");
        await folder.CopyAsync("old/a.csv", "day\n2026-05-05\n");
        await folder.DeliverAsync("new/a.csv", "day\n2026-06-06\n");

        Assert.Equal("0:3 1:1 2:3 3:3 9:5", await _session.RunAsync("select coalesce(amount, 9)::int, month(day) from nested"));
        Assert.Equal("new/a.csv", Assert.Single((await folder.DescribeAsync()).Unloaded!).Path);
    }

    [Theory]
    [InlineData("'leeds/duplicates' = 'allow'", "applies to the whole table")]
    [InlineData("'/date_order' = 'dmy'", "Write a path")]
    [InlineData("'leeds/colour' = 'red'", "The options are")]
    [InlineData("aliases = 'Betrag=amount'", "Betrag AS amount")]
    [InlineData("currency = '0'", "symbols or letters")]
    [InlineData("trailer = '*'", "the first value of each line")]
    [InlineData("quoting = 'maybe'", "'on', 'off', 'doubled' or 'backslash'")]
    public async Task Option_ThatIsNotValid_IsRejected(string option, string expected) =>
        Assert.Contains(expected, $"{await _session.TryAsync($"create table bad (n int) with ({option})")}");

    [GeneratedRegex("""ALTER TABLE "\w+" SET \(.*?'\)""")]
    private static partial Regex Statement();
}
