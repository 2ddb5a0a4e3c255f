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
    RenamedHeader,
    NoHeader,
    MissingColumn,
    CutRow,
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

    public decimal Total => _totals.Values.Sum();

    /// <summary>What someone has yet to do for the report to be right.</summary>
    public Queue<Func<Task>> Repairs { get; } = [];

    /// <summary>Copies a good file of a new shop.</summary>
    public Task DeliverAsync() => SendAsync(Draw(new Sent(_totals.Count, $"{_totals.Count}.csv", "")));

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
            Mishap.Duplicated => DuplicateAsync(file),
            Mishap.RenamedHeader => DamageAsync(file, text => text.Replace("amount", "total", StringComparison.Ordinal)),
            Mishap.NoHeader => DamageAsync(file, text => text[Header.Length..]),
            Mishap.MissingColumn => DamageAsync(file, _ => $"day,shop\n02/11/2026,{file.Shop}\n"),
            Mishap.CutRow => DamageAsync(file, text => text[..text.LastIndexOf(',')]),
            Mishap.BadValue => DamageAsync(file, text => $"{text[..text.LastIndexOf(',')]},VOID\n"),
            Mishap.FileDeleted => DeleteFileAsync(file),
            Mishap.RowsDeleted => DeleteRowsAsync(file),
            _ => RewriteAsync(file),
        };
    }

    private Sent Draw(Sent file)
    {
        var amounts = Enumerable.Range(0, random.Next(2, 6)).Select(_ => random.Next(1, 1_000_000) / 100m).ToList();
        _totals[file.Shop] = amounts.Sum();
        return file with { Text = Header + string.Concat(amounts.Select(amount => Invariant($"02/11/2026,{file.Shop},{amount:0.00}\n"))) };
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

    private Task DuplicateAsync(Sent file)
    {
        var copy = file with { Name = $"copy of {file.Name}" };
        Repairs.Enqueue(() => folder.DeleteFileAsync(copy.Name));
        return CopyAsync(copy);
    }

    // It hits a correction or a first delivery.
    private Task DamageAsync(Sent file, Func<string, string> damage)
    {
        var intended = Draw(random.Next(2) == 0 ? file : new Sent(_totals.Count, $"{_totals.Count}.csv", ""));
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
