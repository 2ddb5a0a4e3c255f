using Microsoft.Extensions.Configuration;

namespace Pipeline.Commands;

/// <summary>Which native programs may run. They are not sandboxed, so the default is none.</summary>
internal sealed class ProgramPolicy(IConfiguration configuration, AppPlatform platform)
{
    /// <summary>The setting with the programs that every submitter may run: names on the PATH or full paths, separated by commas.</summary>
    public const string ProgramsSetting = "PipelineCommandPrograms";

    /// <summary>The setting with the lowest role that may run any program, including its own.</summary>
    public const string RoleSetting = "PipelineCommandRole";

    /// <summary>The runner whose options stand for the two settings; null in the app.</summary>
    public string? Runner { get; init; }

    /// <summary>Whether the caller may run any program.</summary>
    public bool AllowsAnyProgram => Privileged is { } role && Caller.Current?.Has(role) != false;

    private string[] Allowed =>
        (configuration[ProgramsSetting] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private Role? Privileged => configuration[RoleSetting]?.ToUpperInvariant() switch
    {
        null or "" => null,
        "SUBMITTER" => Role.Submitter,
        "OPERATOR" => Role.Operator,
        _ => throw Forbidden($"The setting {RoleSetting} must be submitter or operator."),
    };

    /// <summary>
    /// Checks a spec against the settings and the caller's role. Without a caller, as in a schedule's run or a task, the role was checked
    /// when the spec was stored.
    /// </summary>
    /// <returns>The program to start.</returns>
    /// <exception cref="SpecException">It may not run.</exception>
    public string Authorize(CommandSpec spec)
    {
        if (platform.FindSpecError(spec) is { } error)
            throw new SpecException([error]);
        CheckArguments(spec);
        var program = spec.Command[0];
        var allowed = spec.ProgramFile is null
            ? Array.Find(Allowed, entry => IsEntryFor(entry, program))
            : null;
        // Variables such as LD_PRELOAD make any program run the submitter's code.
        if ((allowed is not null && spec.Env.Count == 0) || AllowsAnyProgram)
            return allowed ?? program;
        if (Runner is not null)
            throw Forbidden($"The runner allows only {string.Join(", ", Allowed)}, without 'env'. See its option --allow.");
        throw Forbidden((allowed is null ? $"The program '{program}' is not allowed" : "Setting 'env' is not allowed")
            + $"{(Privileged is null ? "" : " without the operator role")}: native programs are not sandboxed. "
            + $"The operator can list programs in the setting {ProgramsSetting}, or name a role that may run any in {RoleSetting}.");
    }

    /// <exception cref="SpecException">An argument would start another program.</exception>
    public static void CheckArguments(CommandSpec spec)
    {
        // mpiexec would start what follows as another program.
        if (spec.Gang?.Launcher == GangSpec.Mpi && spec.Command.Any(argument => CommandPlan.Fill(argument, spec) == ":"))
            throw new SpecException("/command", "An argument of an MPI program cannot be ':'.");
    }

    // On Windows, python stands for python.exe.
    private static bool IsEntryFor(string entry, string program)
    {
        if (!OperatingSystem.IsWindows())
            return entry == program || Path.GetFileName(entry) == program;
        string[] names = [entry, Path.GetFileName(entry), Path.GetFileNameWithoutExtension(entry)];
        return names.Contains(program, StringComparer.OrdinalIgnoreCase);
    }

    private static SpecException Forbidden(string message) => new("/command", message, ProblemTypes.Forbidden);
}
