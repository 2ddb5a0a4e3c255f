namespace Pipeline.Tests.Cli;

/// <summary>An upload says what it has done to the rows.</summary>
public sealed class UploadReportTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Upload_OfADailyExport_SaysWhatItReplacesUnlessItAppends()
    {
        await using var app = new AppFolder();
        await app.RunAsync("upload", app.Write("export.csv", "day,amount\n1,10\n1,11\n"), "sales");

        var appended = await app.TryAsync("upload", app.Write("export.csv", "day,amount\n2,20\n"), "sales", "--append");
        Assert.Equal(3, (await app.TryAsync("upload", "export.csv", "sales", "--append")).ExitCode);
        await app.RunAsync("upload", "export.csv", "sales", "--append", "--allow-duplicates");
        var undecided = await app.TryAsync("upload", app.Write("export.csv", "day,amount\n3,30\n"), "sales");
        var replaced = await app.TryAsync("upload", "export.csv", "sales", "--overwrite");

        Assert.Contains("Added 1 row and removed 0.", appended.Error, StringComparison.Ordinal);
        Assert.Contains("has rows of 'export-", undecided.Error, StringComparison.Ordinal);
        Assert.Contains("Added 1 row and removed 1 that earlier files", replaced.Error, StringComparison.Ordinal);
        var rows = await app.TryAsync("query", "select string_agg(amount, ' ' order by amount) as amounts from sales", "-o", "csv");
        Assert.Contains("10 11 20 30", rows.Out, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Upload_OfAKnownNameFromAnotherFolder_NeedsAChoice()
    {
        await using var app = new AppFolder();
        foreach (var month in (string[])["jan", "feb"]) Directory.CreateDirectory(app[month]);
        await app.RunAsync("upload", app.Write("jan/sales.csv", "amount\n30\n"), "sales");
        await app.RunAsync("upload", "jan", "sales");
        app.Write("feb/sales.csv", "amount\n1\n");

        Assert.Contains("--overwrite", (await app.TryAsync("upload", "feb/sales.csv", "sales")).Error, StringComparison.Ordinal);
        Assert.Contains("--overwrite", (await app.TryAsync("upload", "feb", "sales")).Error, StringComparison.Ordinal);
        Assert.Equal("30", await SumAsync("sales"));

        await app.RunAsync("upload", "feb", "sales", "--overwrite");
        await app.RunAsync("upload", app.Write("feb/sales.csv", "amount\n2\n"), "sales");
        Assert.Equal("2", await SumAsync("sales"));

        // A query reads the files that it names, whatever they have.
        app.Write("feb/copy.csv", "amount\n2\n");
        Assert.Equal("4", await SumAsync("'./feb'"));
        app.Write("feb/late.txt", "amount\n5\n");
        Assert.Contains("late.txt", (await app.TryAsync("query", "from './feb'")).Error.Split("error:")[1], StringComparison.Ordinal);

        async Task<string> SumAsync(string table) =>
            (await app.TryAsync("query", $"select sum(amount) from {table}", "-o", "csv", "--no-header")).Out.Trim();
    }

    [Fact]
    public async Task Upload_OfANameThatDiffersOnlyInItsFolders_NeedsAChoice()
    {
        await using var app = new AppFolder();
        foreach (var folder in (string[])["shops/north", "mail", "moved/north"]) Directory.CreateDirectory(app[folder]);
        app.Write("shops/north/s.csv", "amount\n1\n");
        await app.RunAsync("upload", "shops", "sales");
        app.Write("mail/s.csv", "amount\n2\n");
        app.Write("moved/north/s.csv", "amount\n3\n");

        foreach (var (path, sum) in new[] { ("mail/s.csv", "2"), ("moved", "3") })
        {
            Assert.Contains("--overwrite", (await app.TryAsync("upload", path, "sales")).Error, StringComparison.Ordinal);
            await app.RunAsync("upload", path, "sales", "--overwrite");
            Assert.Equal(sum, await app.QueryAsync("select sum(amount) from sales"));
        }
    }

    [Fact]
    public async Task Folder_ThatGainsAFileWithTheNameOfOneInASubfolder_HasBoth()
    {
        await using var app = new AppFolder();
        Directory.CreateDirectory(app["shops/north"]);
        app.Write("shops/north/s.csv", "amount\n1\n");
        await app.RunAsync("upload", "shops", "sales");

        app.Write("shops/s.csv", "amount\n100\n");
        await app.RunAsync("upload", "shops", "sales");

        Assert.Equal("101", await app.QueryAsync("select sum(amount) from sales"));
    }

    [Theory]
    [InlineData("_march.csv")]
    [InlineData("april.dat")]
    public async Task Folder_WithASkippedFileThatHasItsHeader_IsRejected(string name)
    {
        await using var app = new AppFolder();
        Directory.CreateDirectory(app["sales/_temporary"]);
        app.Write("sales/january.csv", "amount\n1\n");
        app.Write("sales/_temporary/part.csv", "amount\n2\n");
        app.Write("sales/.january.csv", "amount\n3\n");
        Assert.Equal("1", await app.QueryAsync("from './sales'"));

        app.Write($"sales/{name}", "amount\n10\n");

        var run = await app.TryAsync("query", "from './sales'");
        Assert.Contains($"{name} in ./sales has the header", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_WithLinks_HasTheRowsOfALinkedFile_AndIsRejectedForLinkedTables()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Links need a privilege.");
        await using var app = new AppFolder();
        Directory.CreateDirectory(app["sales"]);
        Directory.CreateDirectory(app["archive"]);
        app.Write("sales/january.csv", "amount\n1\n");
        File.CreateSymbolicLink(app["sales/february.csv"], app[app.Write("archive/february.csv", "amount\n10\n")]);
        Assert.Equal("11", await app.QueryAsync("select sum(amount) from './sales'"));

        File.CreateSymbolicLink(app["latest.csv"], app.Write("n.csv", "n\n1\n2\n3\n4\n"));
        await app.RunAsync("upload", "latest.csv", "latest");
        Assert.Equal("10", await app.QueryAsync("select sum(n) from latest"));

        Directory.CreateSymbolicLink(app["sales/old"], app["archive"]);

        Assert.Contains("leads to a folder with tables", (await app.TryAsync("query", "from './sales'")).Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Correction_ReplacesTheFileFromItsPath_WhateverNameThatWasStoredUnder()
    {
        await using var app = new AppFolder();
        foreach (var month in (string[])["jan", "feb", "mar"]) Directory.CreateDirectory(app[$"year/{month}"]);
        await app.RunAsync("upload", app.Write("year/jan/w.csv", "n\n1\n"), "appended");
        await app.RunAsync("upload", app.Write("year/feb/w.csv", "n\n20\n"), "appended", "--append");
        await app.RunAsync("upload", "year", "whole");

        await app.RunAsync("upload", app.Write("year/feb/w.csv", "n\n21\n"), "appended", "--overwrite");
        await app.RunAsync("upload", "year/feb/w.csv", "whole");
        await app.RunAsync("upload", app.Write("year/jan/w.csv", "n\n2\n"), "whole");
        await app.RunAsync("upload", "year", "whole");
        var unclear = await app.TryAsync("upload", app.Write("year/mar/w.csv", "n\n300\n"), "appended", "--overwrite");

        Assert.Contains("several files with this name", unclear.Error, StringComparison.Ordinal);
        Assert.Equal(["1 21", "2 21"], [await RowsAsync("appended"), await RowsAsync("whole")]);

        async Task<string> RowsAsync(string table) =>
            (await app.TryAsync("query", $"select string_agg(n, ' ' order by n) from {table}", "-o", "csv", "--no-header")).Out.Trim();
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Upload_WithKeep_HasTheRowsThatAreOtherwiseReportedAsSkipped()
    {
        await using var app = new AppFolder();
        var file = app.Write("gaps.csv", "n,s\n1,a\n,\n");

        var skipped = await app.TryAsync("upload", file, "skipped");
        var kept = await app.TryAsync("upload", file, "kept", "--keep", "empty-rows");
        var unknown = await app.TryAsync("upload", file, "kept", "--keep", "titles");

        Assert.Contains("gaps.csv: Skipped 1 empty row. To keep rows of nulls, use --keep empty-rows.", skipped.Error);
        Assert.Contains("Added 2 rows", kept.Error, StringComparison.Ordinal);
        Assert.Contains("Cannot keep 'titles'. Use empty-rows", unknown.Error, StringComparison.Ordinal);
    }
}
