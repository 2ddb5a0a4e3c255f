using System.Reflection;
using Pipeline.Commands;

namespace Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>A child process that runs modules: this program again, entered through <see cref="StartupHook"/>. The system kills the child
/// if this process dies.</summary>
internal sealed class SandboxProcess : IDisposable
{
    private const string DepsSuffix = ".deps.json";
    private const int MaxErrorLength = 300;

    private static readonly Lock s_starting = new();
    private static readonly ProcessScope s_scope = new(Variables());

    private readonly IChildProcess _process;
    private readonly Task<string> _errors;
    private bool _isSuspended;

    private SandboxProcess(IChildProcess process)
    {
        _process = process;
        _errors = new StreamReader(process.StandardError).ReadToEndAsync();
        Channel = new SandboxChannel(process.StandardOutput, process.StandardInput);
    }

    public SandboxChannel Channel { get; }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>Starts a process, and waits until it is ready.</summary>
    /// <exception cref="SandboxUnavailableException">The process cannot start.</exception>
    public static SandboxProcess Start()
    {
        if (AppContext.TryGetSwitch("System.StartupHookProvider.IsSupported", out var isSupported) && !isSupported)
            throw new SandboxUnavailableException("This program cannot run modules: publish it with StartupHookSupport set to true.");
        var sandbox = new SandboxProcess(Spawn());
        try
        {
            return (SandboxResponse)sandbox.Channel.Reader.ReadByte() == SandboxResponse.Ready
                ? sandbox
                : throw new IOException("The sandbox process wrote something else.");
        }
        catch (IOException)
        {
            using (sandbox)
                throw new SandboxUnavailableException(sandbox.DescribeCrash());
        }
    }

    public void Suspend()
    {
        if (!_isSuspended)
            _process.Suspend();
        _isSuspended = true;
    }

    public void Resume()
    {
        if (_isSuspended)
            _process.Resume();
        _isSuspended = false;
    }

    /// <summary>Says how the process has ended, after its pipes have broken.</summary>
    public string DescribeCrash()
    {
        Kill();
        var errors = _errors.GetAwaiter().GetResult().Trim().ReplaceLineEndings(" ");
        var excerpt = errors.Length > 0 ? $" Its output: {errors[..Math.Min(errors.Length, MaxErrorLength)]}" : "";
        return $"The module's process on this host ended with code {_process.ExitCode}.{excerpt}";
    }

    public void Dispose()
    {
        Kill();
        ((Task)_errors).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _process.Dispose();
    }

    private void Kill()
    {
        // After the exit, the system may have given the process's id to another.
        if (!_process.HasExited)
            s_scope.KillLeftovers(_process);
        _process.WaitForExitAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    private static IChildProcess Spawn()
    {
        try
        {
            lock (s_starting)
                return s_scope.Start([.. ThisProgram(), "wasm-sandbox"], AppContext.BaseDirectory, Stdio.Pipe);
        }
        catch (CommandException e)
        {
            throw new SandboxUnavailableException($"This host cannot start a process for the module. {e.Message}", e);
        }
    }

    // 'dotnet' may have been given another application's files than its assembly's, as by test runners.
    private static string[] ThisProgram()
    {
        var path = Environment.ProcessPath!;
        if (!Path.GetFileNameWithoutExtension(path).Equals("dotnet", StringComparison.OrdinalIgnoreCase))
            return [path];
        var assembly = Path.Combine(AppContext.BaseDirectory, $"{Assembly.GetEntryAssembly()!.GetName().Name}.dll");
        var deps = ((string?)AppContext.GetData("APP_CONTEXT_DEPS_FILES"))?.Split(';')[0] ?? "";
        var config = deps.EndsWith(DepsSuffix, StringComparison.Ordinal) ? $"{deps[..^DepsSuffix.Length]}.runtimeconfig.json" : "";
        return File.Exists(config) ? [path, "exec", "--runtimeconfig", config, "--depsfile", deps, assembly] : [path, "exec", assembly];
    }

    // The child gets none of this process's secrets, only what finds and configures the runtime.
    private static Dictionary<string, string> Variables()
    {
        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("DOTNET_", StringComparison.OrdinalIgnoreCase))
            .ToDictionary(name => name, name => Environment.GetEnvironmentVariable(name) ?? "", ProgramEnvironment.Names);
        variables["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.GetName().Name!;
        variables["DOTNET_EnableDiagnostics"] = "0";
        variables["DOTNET_gcServer"] = "0";
        variables["DOTNET_gcConcurrent"] = "0";
        return variables;
    }
}
