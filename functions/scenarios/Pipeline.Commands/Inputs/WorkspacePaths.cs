namespace Pipeline.Commands;

/// <summary>Checks that the inputs and outputs of a staged task are valid and distinct paths in its working folder.</summary>
/// <param name="plan">The job.</param>
/// <param name="probe">Knows the file system of the working folder.</param>
internal sealed class WorkspacePaths(CommandPlan plan, NameProbe probe)
{
    private PathClaims? _shared;

    /// <summary>Checks the inputs of all tasks by the rules of a platform, before any of them runs.</summary>
    /// <exception cref="SpecException">A working folder cannot hold them.</exception>
    public static void CheckInputs(CommandPlan plan, AppPlatform platform)
    {
        if (plan.Spec.InPlace || platform == AppPlatform.Linux)
            return;
        var files = plan.Shared.Concat(plan.Tasks.SelectMany(task => task.Files)).ToList();
        var links = files.Where(file => file.Link is not null).Select(file => file.Path);
        if (platform.FindPathError([.. files.Select(file => file.Path)], [.. links]) is { } error)
            throw new SpecException("/files", error);
    }

    /// <summary>Checks a task on this machine, which need not be the one that has planned it.</summary>
    /// <param name="task">The task.</param>
    /// <param name="outputs">The folders and files that the app creates for it.</param>
    /// <exception cref="CommandException">A path is not valid, or would overwrite another.</exception>
    public void Check(int task, IEnumerable<string> outputs)
    {
        _shared ??= Claim(new PathClaims(probe.KeyOf), plan.Shared.Select(file => file.Path));
        Claim(new PathClaims(probe.KeyOf, _shared), plan.Tasks[task].Files.Select(file => file.Path).Concat(outputs));
    }

    private static PathClaims Claim(PathClaims claims, IEnumerable<string> paths)
    {
        foreach (var path in paths)
        {
            if (WindowsNames.IsInvalidHere(path))
                throw new CommandException(WindowsNames.FindError(path)!, "Choose another name, or run the job on Linux.");
            if (claims.Add(path) is { } conflict)
                throw new CommandException($"{conflict} on {Environment.MachineName}.", "Rename one, or leave it out.");
        }
        return claims;
    }
}
