using System.Text.RegularExpressions;
using Pipeline.Tests.InProcess;
using static System.FormattableString;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>What happens to a delivery.</summary>
internal enum Mishap
{
    Corrected,
    NewMetadata,
    Moved,
    Compressed,
    Duplicated,
    DuplicatedWithCrLf,
    DuplicatedInAZip,
    Zipped,
    CorrectedAfterArchiving,
    RenamedHeader,
    NoHeader,
    MissingColumn,
    CutRow,
    CutFirstRow,
    BadValue,
    FileDeleted,
    RowsDeleted,
    CorrectedAfterRewrite,
}

/// <summary>Shops that deliver to the table <c>sales</c> with mishaps, and the total that they intend.</summary>
internal sealed class ShopModel(DeliveryFolder folder, ClusterSession session, Random random)
{
    private const string Header = "day,shop,amount\n";

    private readonly List<Sent> _loaded = [];
    private readonly Dictionary<int, decimal> _totals = [];

    /// <summary>Each shop sells in one of these months of 2026.</summary>
    public static IReadOnlyList<int> Months { get; } = [11, 12];

    public decimal Total => _totals.Values.Sum();

    public decimal TotalOf(int month) => _totals.Where(shop => MonthOf(shop.Key) == month).Sum(shop => shop.Value);

    /// <summary>What someone has yet to do for the report to be right.</summary>
    public Queue<Func<Task>> Repairs { get; } = [];

    /// <summary>Copies a good file of a new shop.</summary>
    public Task DeliverAsync() => SendAsync(Draw(NewFile()));

    /// <summary>Lets a mishap happen to a file that is loaded.</summary>
    public Task ApplyAsync(Mishap mishap)
    {
        var file = _loaded[random.Next(_loaded.Count)];
        _loaded.Remove(file);
        return mishap switch
        {
            Mishap.Corrected => SendAsync(Draw(file)),
            Mishap.NewMetadata => SendAsync(file),
            Mishap.Moved => MoveAsync(file, $"archive/{file.Name}"),
            Mishap.Compressed => MoveAsync(file, file.IsCompressed ? file.Name[..^3] : $"{file.Name}.gz"),
            Mishap.Duplicated => DuplicateAsync(file with { Name = $"copy of {file.Name}" }),
            Mishap.DuplicatedWithCrLf =>
                DuplicateAsync(file with { Name = $"{file.Shop}-dos.csv", Text = file.Text.ReplaceLineEndings("\r\n") }),
            Mishap.DuplicatedInAZip => DuplicateInZipAsync(file),
            Mishap.Zipped => ZipAsync(file),
            Mishap.CorrectedAfterArchiving => ArchiveAndCorrectAsync(file),
            Mishap.RenamedHeader => DamageAsync(file, text => text.Replace("amount", "total", StringComparison.Ordinal)),
            Mishap.NoHeader => DamageAsync(file, text => text[Header.Length..]),
            Mishap.MissingColumn => DamageAsync(file, _ => $"day,shop\n02/{MonthOf(file.Shop)}/2026,{file.Shop}\n"),
            Mishap.CutRow => DamageAsync(file, text => text[..text.LastIndexOf(',')]),
            Mishap.CutFirstRow => DamageAsync(file, text => new Regex(",[0-9.]+\n").Replace(text, "\n", count: 1)),
            Mishap.BadValue => DamageAsync(file, text => $"{text[..text.LastIndexOf(',')]},VOID\n"),
            Mishap.FileDeleted => DeleteFileAsync(file),
            Mishap.RowsDeleted => DeleteRowsAsync(file),
            _ => RewriteAsync(file),
        };
    }

    private static int MonthOf(int shop) => Months[shop % Months.Count];

    private Sent NewFile() => new(_totals.Count, $"{_totals.Count}_2026-{MonthOf(_totals.Count)}-02.csv", "");

    private Sent Draw(Sent file)
    {
        var amounts = Enumerable.Range(0, random.Next(2, 6)).Select(_ => random.Next(1, 1_000_000) / 100m).ToList();
        _totals[file.Shop] = amounts.Sum();
        var rows = amounts.Select(amount => Invariant($"02/{MonthOf(file.Shop)}/2026,{file.Shop},{amount:0.00}\n"));
        return file with { Text = Header + string.Concat(rows) };
    }

    private Task CopyAsync(Sent file) =>
        file.IsCompressed ? folder.CopyAsync(file.Name, DeliveryFolder.Gzip(file.Text)) : folder.CopyAsync(file.Name, file.Text);

    private Task SendAsync(Sent file)
    {
        _loaded.Add(file);
        return CopyAsync(file);
    }

    private async Task MoveAsync(Sent file, string name)
    {
        await SendAsync(file with { Name = name });
        await folder.DeleteBlobAsync(file.Name);
    }

    private Task DuplicateAsync(Sent copy)
    {
        Repairs.Enqueue(() => folder.DeleteFileAsync(copy.Name));
        return CopyAsync(copy);
    }

    private Task DuplicateInZipAsync(Sent file)
    {
        Repairs.Enqueue(() => folder.DeleteFileAsync($"{file.Shop}-again.zip"));
        return folder.CopyAsync($"{file.Shop}-again.zip", DeliveryFolder.Zip(Header, file.Text));
    }

    private async Task ZipAsync(Sent file)
    {
        await folder.CopyAsync($"{file.Shop}-month.zip", DeliveryFolder.Zip(file.Text, Header));
        await folder.DeleteBlobAsync(file.Name);
    }

    // The app may or may not see the move before the correction.
    private async Task ArchiveAndCorrectAsync(Sent file)
    {
        await CopyAsync(file with { Name = $"old/{file.Name}" });
        await folder.DeleteBlobAsync(file.Name);
        if (random.Next(2) == 0) await folder.LoadAsync();
        await CopyAsync(Draw(file));
    }

    // It hits a correction or a first delivery.
    private Task DamageAsync(Sent file, Func<string, string> damage)
    {
        var intended = Draw(random.Next(2) == 0 ? file : NewFile());
        Repairs.Enqueue(() => SendAsync(intended));
        return CopyAsync(intended with { Text = damage(intended.Text) });
    }

    private Task DeleteFileAsync(Sent file)
    {
        _totals[file.Shop] = 0;
        return folder.DeleteFileAsync(file.Name);
    }

    // New metadata must not bring the rows back.
    private async Task DeleteRowsAsync(Sent file)
    {
        _totals[file.Shop] = 0;
        await session.RunAsync($"delete from sales where shop = {file.Shop}");
        await CopyAsync(file);
    }

    private async Task RewriteAsync(Sent file)
    {
        await session.RunAsync(random.Next(2) == 0 ? "update sales set day = day + 1" : "optimize sales");
        await SendAsync(Draw(file));
    }

    private sealed record Sent(int Shop, string Name, string Text)
    {
        public bool IsCompressed => Name.EndsWith(".gz", StringComparison.Ordinal);
    }
}
