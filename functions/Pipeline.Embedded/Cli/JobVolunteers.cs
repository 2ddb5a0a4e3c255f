using System.Text.Json;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Spec;

namespace Pipeline.Embedded.Cli;

/// <summary>Volunteers in this process, each with an account of its own, for as long as a job needs them.</summary>
/// <param name="context">The verb.</param>
/// <param name="app">The project.</param>
/// <param name="count">How many.</param>
internal sealed class JobVolunteers(CliContext context, AppConnection app, int count)
{
    /// <summary>The most of them that one command may be.</summary>
    public const int Most = 64;

    /// <summary>Tells of a grid job that these volunteers cannot end among themselves.</summary>
    /// <exception cref="CliException">No others can come: the app ends with this process.</exception>
    public static void Check(CliContext context, AppConnection app, SpecFile spec, int? volunteers)
    {
        foreach (var step in spec.Steps.DistinctBy(step => step.Document.TryGetProperty("minQuorum", out var min) ? $"{min}" : step.Kind))
            Check(context, app, step, volunteers);
        if (spec.Kind is not "grid" || (volunteers is null && !app.InProcess))
            return;
        var (count, quorum) = (volunteers ?? 0, UnitPolicy.UsualQuorum);
        if (spec.Document.TryGetProperty("minQuorum", out var given) && !(given.ValueKind == JsonValueKind.Number && given.TryGetInt32(out quorum)))
            return; // The app says what is wrong with it.
        if (count >= quorum)
            return;
        var need = quorum == 1 ? "Each work unit needs a volunteer" : $"For each work unit, the results of {quorum} different volunteers must agree";
        var here = $"{need}, but {(count == 1 ? "1 is" : $"{count} are")} running here";
        if (app.InProcess)
            throw new CliException(CliFault.Usage($"{here}.", $"Add --volunteers {quorum}{(quorum > 1 ? ", or set minQuorum to 1 in the spec" : "")}."));
        context.Note($"{here}: the job waits for others to join.");
    }

    /// <summary>Lets them work while something goes on, and then leave.</summary>
    /// <exception cref="CliException">One of them cannot work.</exception>
    public async Task<T> WhileAsync<T>(Func<Task<T>> work)
    {
        // Accounts are bound to the app's address, which an app in this process has for this time only.
        var root = Path.Combine(context.Settings.Root, "volunteers", Guid.NewGuid().ToString("N"));
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(context.Interrupted);
        var volunteers = Enumerable.Range(1, count).Select(number => ComputeAsync(root, number, leave.Token)).ToArray();
        try
        {
            var working = work();
            // A volunteer leaves only when it is told to, or cannot go on.
            if (await Task.WhenAny([working, .. volunteers]) is var first && first != working && !leave.IsCancellationRequested)
                await first;
            return await working;
        }
        catch (Exception e) when (e is ServerRefusedException or UntrustedWorkException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.Unexpected($"A volunteer cannot run: {e.Message}"), e);
        }
        finally
        {
            await leave.CancelAsync();
            await Task.WhenAll(volunteers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Directory.Exists(root))
                PortableFile.DeleteFolder(root);
        }
    }

    private async Task ComputeAsync(string root, int number, CancellationToken stop)
    {
        var settings = new VolunteerSettings(app.Client.Address, Path.Combine(root, $"{number}"))
        {
            Name = $"volunteer-{number}",
            Tasks = Math.Max(1, Environment.ProcessorCount / count),
            WorkWait = TimeSpan.FromSeconds(2),
            Time = context.Time,
        };
        using var folder = VolunteerFolder.Open(settings.Folder);
        using var client = GridClient.Create(settings.Url, settings.Time);
        using var agent = new VolunteerAgent(settings, client, folder, context.Environment.GridApplications(), new PauseSwitch(), _ => { });
        await agent.RunAsync(stop);
    }
}
