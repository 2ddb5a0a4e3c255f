using System.Net;
using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Browsers;
using Pipeline.Grid.Volunteers;

namespace Pipeline.Grid.Joining;

/// <summary>The HTML of <c>/join</c>. Its style and scripts are among the dashboard's files.</summary>
internal sealed class JoinPage(IConfiguration configuration, Visitor visitor, string fingerprint, Achievements achievements)
{
    private readonly bool _allowsBrowsers = BrowserRules.AreAllowed(configuration);
    private readonly bool _requiresInvitations = Invitations.AreRequired(configuration);

    public string Render()
    {
        var title = WebUtility.HtmlEncode(configuration["PipelineGridTitle"] is { Length: > 0 } name ? name : "this project");
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <meta name="color-scheme" content="light dark">
              <title>Join {title}</title>
              <link rel="icon" href="/icon.svg" type="image/svg+xml">
              <link rel="stylesheet" href="/style/join.css">
            </head>
            <body>
            <main>
              <h1>Join {title}</h1>
              <p>{WebUtility.HtmlEncode(configuration["PipelineGridDescription"] ?? "Contribute your computer's spare time.")}</p>
              <p id="operator">{Operator()}</p>
              {(_requiresInvitations ? "<p>This project takes only invited volunteers. Use the link or token that you were sent.</p>" : "")}
              {(_allowsBrowsers ? BrowserSection() : "")}
              {(visitor.System == VisitorSystem.Phone ? PhoneNote() : ProgramSection())}
              {achievements.Render()}
              <h2>What runs on your device</h2>
              <p>The project's code runs in a sandbox, without access to your files or the network. Your device runs only work that is
                signed with the project's key:</p>
              <pre>{fingerprint}</pre>
            </main>
            </body>
            </html>
            """;
    }

    private string Operator()
    {
        var who = configuration["PipelineGridOperator"] is { Length: > 0 } name
            ? $"This project is run by <b>{WebUtility.HtmlEncode(name.TrimEnd('.'))}</b>."
            : "This project has not said who runs it.";
        return ProjectContact.Read(configuration) is { } contact
            ? $"""{who} Contact: <a href="{WebUtility.HtmlEncode(contact.Link)}">{WebUtility.HtmlEncode(contact.Text)}</a>"""
            : who;
    }

    private string PhoneNote() =>
        _allowsBrowsers ? "" : "<p>This project needs a computer with Windows, macOS or Linux. Open this page there.</p>";

    private string BrowserSection() => $"""
        <section id="browser" data-fingerprint="{fingerprint}">
          <h2>Compute in this browser</h2>
          <p>Nothing runs until you press Start. Computing uses power and data. You can stop or close the tab at any time.
            While this tab computes and is in sight, it keeps the screen on.</p>
          <form>
            <label>Name on the public leaderboard <input id="name" maxlength="50" placeholder="anonymous" autocomplete="nickname"></label>
            <button id="rename" type="button" hidden>Save name</button>
            <label for="cores">Cores <select id="cores"></select></label>
            <button id="toggle" disabled>Start</button>
          </form>
          <p id="status" role="status"></p>
          <noscript><p>Computing in the browser needs JavaScript.</p></noscript>
          <dl>
            <div><dt>Sent from this tab</dt><dd id="sent">0</dd></div>
            <div><dt>Your valid results</dt><dd id="valid">0</dd></div>
            <div><dt>Your credit</dt><dd id="credit">0</dd></div>
          </dl>
          <ul id="units" aria-label="Work units in this tab"></ul>
          <p id="failure"></p>
        </section>
        <script type="module" src="/script/join/page.js"></script>
        """;

    private string ProgramSection()
    {
        var isWindows = visitor.System == VisitorSystem.Windows;
        var program = isWindows ? @".\pipeline-volunteer.exe" : "./pipeline-volunteer";
        var preparation = isWindows ? "" : "On Linux and macOS, run <code>chmod +x pipeline-volunteer</code>.";
        var invitation = _requiresInvitations ? " --invitation TOKEN" : "";
        return $"""
            <details id="program"{(_allowsBrowsers ? "" : " open")}>
            <summary>Compute in the background, with a program for the terminal</summary>
            <h3>1. Get the program</h3>
            {Downloads()}
            <p>It is one file, needs no installation, and runs at the lowest priority. {preparation}</p>
            <h3>2. Run it</h3>
            <pre>{program} --url {visitor.AppAddress} --project-key {fingerprint}{invitation}</pre>
            <p>Ctrl-C saves your work and quits. If you have Pipeline, <code>pipeline volunteer</code> takes the same options.</p>
            <h3>3. Choose when it computes</h3>
            <table>
              <tr><td><code>--hours 22:00-07:00</code></td><td>only in these hours</td></tr>
              <tr><td><code>--idle 10</code></td><td>only after 10 minutes without keyboard or mouse input</td></tr>
              <tr><td><code>--pause-on-battery</code></td><td>only while plugged in</td></tr>
              <tr><td><code>--tasks 2 --cpu 50%</code></td><td>on two cores, at half speed</td></tr>
              <tr><td><code>--buffer 8</code></td><td>also offline, with up to 8 hours of work in stock</td></tr>
              <tr><td><code>--name NAME</code></td><td>your name on the public leaderboard; by default your user name</td></tr>
            </table>
            </details>
            """;
    }

    private string Downloads()
    {
        var links = new ClientDownloads(configuration).For(visitor.System).ToLookup(download => download.FitsVisitor, Link);
        if (links.Count == 0)
            return "<p>Ask the project's operator for <code>pipeline-volunteer</code>.</p>";
        var own = links.Contains(true) ? $"<ul>{string.Concat(links[true])}</ul>" : "<p>There is no program for this device.</p>";
        return links.Contains(false)
            ? $"{own}<details><summary>Other systems</summary><ul>{string.Concat(links[false])}</ul></details>"
            : own;
    }

    private static string Link(ClientDownload download) =>
        $"""<li><a href="{WebUtility.HtmlEncode(download.Url.AbsoluteUri)}">{download.Label}</a></li>""";
}
