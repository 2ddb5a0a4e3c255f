using System.Net;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;

namespace Pipeline.Tests.Cli;

/// <summary>Who gets to see an app's keys.</summary>
public sealed class SecretsTests
{
    private const UnixFileMode Others = (UnixFileMode)0b000_111_111;

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Secrets_NewOrFromAnEarlierRelease_AreOnlyAccessibleToTheirOwner()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "There are no such modes.");
        await using var app = new AppFolder();
        await app.ServeAsync();
        await app.RunAsync("pseudonym", "x");
        await app.RunAsync("users", "add", "anna");
        await app.StopAsync();
        string[] folders = [Path.Combine(app.Root, "store", "pseudonym-keys"), Path.Combine(app.Root, "store", "access")];
        List<string> secrets =
        [
            Path.Combine(app.Root, "keys.json"), Path.Combine(app.Root, "eventhubs.key"), .. folders,
            .. folders.SelectMany(folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)),
        ];
        Assert.DoesNotContain(secrets, path => (File.GetUnixFileMode(path) & Others) != 0);
        foreach (var path in secrets) File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.OtherRead);

        await app.ServeAsync();

        Assert.DoesNotContain(secrets, path => (File.GetUnixFileMode(path) & Others) != 0);
    }

    [Fact]
    public async Task Serve_InATerminal_PrintsTheKeyAndALinkThatSignsInOnce()
    {
        await using var app = new AppFolder();
        using var stop = new CancellationTokenSource();
        using var text = new StringWriter();
        var output = TextWriter.Synchronized(text);
        var serving = CommandLine.RunAsync(["serve", "--port", "0", "--no-color"], new CliEnvironment
        {
            Out = output,
            OutIsTerminal = true,
            Width = 1_000,
            Error = TextWriter.Null,
            OpenInput = () => Stream.Null,
            WorkingFolder = app[""],
            App = new EmbeddedHostOptions { Logging = _ => { } },
            Interrupted = stop.Token,
        });
        try
        {
            var first = await PrintedAsync(@"(?s)^Dashboard: (\S+)#token=(\w{43}).*Serving ");
            var key = HostKeys.Read(Path.Combine(app.Root, HostKeys.FileName)).Function;
            using var http = new HttpClient { BaseAddress = new Uri(first.Groups[1].Value) };

            using var guessed = await http.PostAsync("signin", new StringContent(first.Groups[2].Value + "x"));
            using var used = await http.PostAsync("signin", new StringContent(first.Groups[2].Value));
            using var again = await http.PostAsync("signin", new StringContent(first.Groups[2].Value));
            using var next = await http.PostAsync("signin",
                new StringContent((await PrintedAsync(@"next one: \S+#token=(\w{43})")).Groups[1].Value));

            Assert.Equal([HttpStatusCode.Forbidden, HttpStatusCode.OK, HttpStatusCode.Forbidden, HttpStatusCode.OK],
                new[] { guessed, used, again, next }.Select(response => response.StatusCode));
            Assert.Equal(key, await used.Content.ReadAsStringAsync());
            Assert.Contains(key, first.Value, StringComparison.Ordinal);
        }
        finally
        {
            await stop.CancelAsync();
            Assert.Equal(0, await serving);
        }

        Task<Match> PrintedAsync(string pattern) => Poll.UntilAsync(() =>
        {
            lock (output) return Task.FromResult(Regex.Match(text.ToString(), pattern, RegexOptions.None, TimeSpan.FromMinutes(1)));
        }, match => match.Success || serving.IsCompleted);
    }
}
