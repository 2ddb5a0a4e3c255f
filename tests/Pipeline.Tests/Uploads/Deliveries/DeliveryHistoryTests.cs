using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>
/// With default options, random uploads are accepted or rejected exactly as a model says, and leave the model's rows. An incremental job
/// passes each row on once or is rejected, and a grantee reads exactly the versions from the grant on.
/// </summary>
[Trait("Tier", "Full")]
public sealed class DeliveryHistoryTests(ITestOutputHelper output)
{
    public static TheoryData<int> Seeds => TestTier.Seeds(count: 8, gate: 1);

    private enum Step
    {
        NewFile,
        SameFile,
        SameFromElsewhere,
        Copy,
        AllowedCopy,
        CopiedBlobOfAFile,
        Correction,
        OtherFolder,
        OtherFolderAppended,
        OtherFolderOverwriting,
        Compact,
        DeleteFile,
        Grant,
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Table_AfterRandomDeliveries_HasTheRowsOfTheModel(int number)
    {
        var seed = TestTier.Seed(0) + number;
        var random = new Random(seed);
        await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var history = new History(cluster, await cluster.AddUserAsync("guest", "analyst"), random);
        Step[] steps = [.. Enum.GetValues<Step>(), .. random.GetItems(Enum.GetValues<Step>(), TestTier.Count(4, 20))];
        random.Shuffle(steps);
        await history.StartAsync();

        foreach (var step in steps)
        {
            output.WriteLine($"{step}");
            await history.ApplyAsync(step);
            await history.CheckRowsAsync();
            if (random.Next(2) == 0) await history.RunIncrementalAsync();
        }

        await history.RunIncrementalAsync();
        await history.CheckVersionsAsync();
    }

    internal static string IncrementalJob(string source, string output) => $$"""
        { "kind": "batch", "name": "pass-on", "tables": { "fresh": { "dataset": "{{source}}", "incremental": true } },
          "query": "from fresh", "output": { "dataset": "{{output}}", "mode": "append" } }
        """;

    // No two files have an id in common, unless one is a copy.
    private sealed record Sent(string Name, string Folder, int[] Ids)
    {
        public bool IsAppended { get; init; }

        public string StoredName { get; init; } = Name;

        public string Text => $"id\n{string.Join('\n', Ids)}\n";
    }

    private sealed class History(TestCluster cluster, string guestKey, Random random)
    {
        private readonly ClusterSession _owner = new(cluster);
        private readonly DeliveryFolder _folder = new(cluster, "sales");
        private readonly List<Sent> _files = [];
        private readonly HashSet<Sent> _read = new(ReferenceEqualityComparer.Instance);
        private readonly List<int> _passedOn = [];
        private readonly Dictionary<long, string> _versions = [];
        private long? _granted;
        private int _ids;
        private int _uploads;
        private bool _hasReplacedReadRows;
        private bool _hasDeleted;

        public async Task StartAsync()
        {
            await _owner.RunAsync("create table sales (id int)", "revoke all on sales from public");
            await ApplyAsync(Step.NewFile);
            await CheckRowsAsync();
        }

        public async Task ApplyAsync(Step step)
        {
            if (_files.Count == 0) await ApplyNewAsync();
            var file = _files[random.Next(_files.Count)];
            var copy = new Sent($"copy{_uploads}.csv", "home", file.Ids);
            var other = new Sent(file.Name, $"folder{_uploads}", [_ids++, _ids++]);
            switch (step)
            {
                case Step.NewFile:
                    await ApplyNewAsync();
                    break;
                case Step.SameFile or Step.SameFromElsewhere:
                    Assert.IsType<Reply.Done>(await UploadAsync(step == Step.SameFile ? file : file with { Folder = other.Folder }));
                    break;
                case Step.Copy:
                    Assert.Contains("same content", Rejection(await UploadAsync(copy)), StringComparison.Ordinal);
                    break;
                case Step.AllowedCopy:
                    await AddAsync(copy, "allowDuplicates=1");
                    break;
                case Step.CopiedBlobOfAFile:
                    await CopyBlobAsync(copy);
                    break;
                case Step.Correction:
                    other = other with { Folder = file.Folder };
                    if (file.IsAppended) Assert.Contains(file.StoredName, Rejection(await UploadAsync(other)), StringComparison.Ordinal);
                    await ReplaceAsync(file, other, file.IsAppended ? "overwriteRows=1" : "");
                    break;
                case Step.OtherFolder:
                    Assert.Contains("--overwrite", Rejection(await UploadAsync(other)), StringComparison.Ordinal);
                    break;
                case Step.OtherFolderAppended:
                    await AddAsync(other with { IsAppended = true }, "append=1");
                    break;
                case Step.OtherFolderOverwriting when _files.Count(one => one.Name == file.Name) > 1:
                    Assert.Contains("several files", Rejection(await UploadAsync(other, "overwriteRows=1")), StringComparison.Ordinal);
                    break;
                case Step.OtherFolderOverwriting:
                    await ReplaceAsync(file, other, "overwriteRows=1");
                    break;
                case Step.Compact:
                    await _owner.RunAsync("optimize sales");
                    break;
                case Step.DeleteFile:
                    await _folder.DeleteFileAsync(file.StoredName);
                    _hasDeleted |= _files.Remove(file);
                    break;
                default:
                    await _owner.RunAsync("grant select on sales to guest");
                    _granted ??= (await _folder.DescribeAsync()).Version;
                    break;
            }
        }

        public async Task CheckRowsAsync()
        {
            var expected = Show(_files.SelectMany(file => file.Ids));
            Assert.Equal(expected, await _owner.RunAsync("from sales"));
            _versions[(await _folder.DescribeAsync()).Version!.Value] = expected;
        }

        public async Task RunIncrementalAsync()
        {
            if (await _owner.SendAsync(HttpMethod.Post, "jobs", IncrementalJob("sales", "seen")) is Reply.Failed rejected)
            {
                Assert.True(_hasReplacedReadRows, rejected.Message);
                Assert.Contains("replaced rows that were read", rejected.Message, StringComparison.Ordinal);
                await StartOverAsync();
                return;
            }

            Assert.False(_hasReplacedReadRows);
            _passedOn.AddRange(_files.Where(_read.Add).SelectMany(file => file.Ids));
            var seen = await _owner.RunAsync("from seen");
            if (seen == Show(_passedOn)) return;

            // Deleted rows that were compacted before they were read are passed on too.
            Assert.True(_hasDeleted, $"{seen}, not {Show(_passedOn)}");
            Assert.Empty(Show(_passedOn).Split(' ', StringSplitOptions.RemoveEmptyEntries).Except(seen.Split(' ')));
            await StartOverAsync();
        }

        public async Task CheckVersionsAsync()
        {
            cluster.ExpireCaches();
            var guest = new ClusterSession(cluster, guestKey);
            foreach (var (version, rows) in _versions)
            {
                var query = $"from sales at (version => {version})";
                Assert.Equal(rows, await _owner.RunAsync(query));
                if (version >= _granted) Assert.Equal(rows, await guest.RunAsync(query));
                else Assert.IsType<Reply.Failed>(await guest.TryAsync(query));
            }
        }

        private static string Show(IEnumerable<int> ids) => string.Join(' ', ids.Select(id => $"{id}").Order(StringComparer.Ordinal));

        private static string Rejection(Reply reply) => Assert.IsType<Reply.Failed>(reply).Message;

        private Task ApplyNewAsync() => AddAsync(new Sent($"day{_uploads}.csv", "home", [_ids++, _ids++]), "");

        private async Task AddAsync(Sent file, string choice)
        {
            var reply = await UploadAsync(file, choice);
            Assert.True(reply is Reply.Done, $"{file.Name}: {reply}");
            var names = (await _folder.StatesAsync()).Split(' ').Select(state => state.Split(':')[0]);
            var withId = DatasetUploads.WithId(file.Name, $"{_uploads:x12}");
            _files.Add(names.Contains(withId) ? file with { StoredName = withId } : file);
        }

        private async Task ReplaceAsync(Sent old, Sent file, string choice)
        {
            await AddAsync(file, choice);
            _hasReplacedReadRows |= _read.Contains(old);
            _files.Remove(old);
        }

        private async Task CopyBlobAsync(Sent copy)
        {
            await _folder.DeliverAsync(copy.Name, copy.Text);
            Assert.Contains($"{copy.Name}:not loaded", await _folder.StatesAsync(), StringComparison.Ordinal);
            await _folder.DeleteFileAsync(copy.Name);
        }

        private async Task StartOverAsync()
        {
            await _owner.RunAsync("drop table seen");
            _read.Clear();
            _passedOn.Clear();
            (_hasReplacedReadRows, _hasDeleted) = (false, false);
            await RunIncrementalAsync();
        }

        private async Task<Reply> UploadAsync(Sent file, string choice = "")
        {
            var terms = $"upload={++_uploads:x12}&folder={file.Folder}&{choice}";
            Assert.IsType<Reply.Done>(await _owner.SendAsync(HttpMethod.Put, $"datasets/sales/files/{file.Name}?{terms}", file.Text));
            return await _owner.SendAsync(HttpMethod.Post, $"datasets/sales/complete?{terms}");
        }
    }
}
