using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Starts a host's ranks with <c>mpiexec</c> or <c>torchrun</c>.</summary>
internal sealed class GangLauncher(GangSpec gang, GangTask task, GangBoard board, ProcessScope scope, ProgramRunner runner, TaskLog log)
{
    private const string ProxyLine = "HYDRA_LAUNCH: ";
    private const string LastProxyLine = "HYDRA_LAUNCH_END";

    private string Name => $"host {task.Host}";

    /// <param name="command">The program of each rank, and its arguments.</param>
    /// <param name="folder">The working folder.</param>
    /// <param name="ct">Kills the ranks.</param>
    public async Task<ProgramExit> RunAsync(IReadOnlyList<string> command, string folder, CancellationToken ct)
    {
        var (isMpi, ranks) = (gang.Launcher == GangSpec.Mpi, Text(gang.RanksOf(task.Host)));
        var launcher = scope.Find(isMpi ? "mpiexec" : "torchrun");
        string[] torchrun = ["--nproc-per-node", ranks, "--no-python", .. command];
        if (gang.Hosts == 1)
            return await RunAsync(isMpi ? [launcher, "-n", ranks, .. command] : [launcher, "--standalone", .. torchrun], folder, ct);

        var proxy = isMpi ? ProxyOf(launcher) : "";
        if (task.OwnAddress is { } address)
            await RankNetwork.ConfigureAsync(scope, address, new ProgramLog(log, Name), ct);
        board.Update(state => state with { IsReady = true });
        await board.WaitAsync(states => task.Host == 0 ? states.All(state => state?.IsReady == true) : states[0]?.Launch is not null, ct);
        if (isMpi)
            return await (task.Host == 0 ? LeadAsync(launcher, proxy, command, folder, ct) : JoinAsync(proxy, folder, ct));
        if (task.Host == 0)
            board.Update(state => state with { Launch = [Text(FreePort())] });
        string[] rendezvous = ["--master-addr", task.Address!, "--master-port", board.States[0]!.Launch![0]];
        return await RunAsync(
            [launcher, "--nnodes", Text(gang.Hosts), "--node-rank", Text(task.Host), .. rendezvous, .. torchrun], folder, ct);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static string ProxyOf(string mpiexec) =>
        Path.Combine(Path.GetDirectoryName(Posix.RealPath(mpiexec))!, "hydra_pmi_proxy") is var proxy && File.Exists(proxy) ? proxy
            : throw new CommandException(
                $"Ranks on several hosts need MPICH's Hydra, but {mpiexec} has no hydra_pmi_proxy beside it.",
                "Install MPICH, or use one host.");

    // With the manual launcher, Hydra prints a command for each host's proxy and waits until they connect.
    private async Task<ProgramExit> LeadAsync(
        string mpiexec, string proxy, IReadOnlyList<string> command, string folder, CancellationToken ct)
    {
        var lines = new ConcurrentQueue<string>();
        var printed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var output = new ProgramLog(log, Name)
        {
            Intercept = line => !printed.Task.IsCompleted && Take(line),
            IsLaunching = () => !printed.Task.IsCompleted,
        };
        // Hydra never connects to these names, but it merges equal ones, and two members may share an address.
        var hosts = string.Join(',', Enumerable.Range(0, gang.Hosts).Select(host => $"127.0.1.{host + 1}:{gang.RanksOf(host)}"));
        string[] options =
        [
            "-launcher", "manual", "-hosts", hosts, "-localhost", task.Address!, "-disable-hostname-propagation",
            // Ranks have the environment and the folder of their own proxy.
            "-genvnone", "-wdir", "/proc/self/cwd", "-n", Text(gang.Ranks),
        ];
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var running = runner.RunAsync([mpiexec, .. options, .. command], folder, output, null, stop.Token);
        if (await Task.WhenAny(running, printed.Task) == running)
            return await running;
        board.Update(state => state with { Launch = [.. lines] });
        var joined = JoinAsync(proxy, folder, stop.Token);
        try
        {
            // Hydra would wait forever for a proxy that never connects.
            if (await Task.WhenAny(running, joined) == joined && await joined is { Error: not null } failed)
                return await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(5), ct)) == running ? await running : failed;
            return await running;
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)Task.WhenAll(running, joined)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool Take(string line)
        {
            if (!line.StartsWith(ProxyLine, StringComparison.Ordinal))
                return line == LastProxyLine && printed.TrySetResult();
            lines.Enqueue(line[line.IndexOf(" --", StringComparison.Ordinal)..]);
            return true;
        }
    }

    private Task<ProgramExit> JoinAsync(string proxy, string folder, CancellationToken ct) =>
        RunAsync([proxy, .. board.States[0]!.Launch![task.Host].Split(' ', StringSplitOptions.RemoveEmptyEntries)], folder, ct);

    private Task<ProgramExit> RunAsync(string[] command, string folder, CancellationToken ct) =>
        runner.RunAsync(command, folder, new ProgramLog(log, Name), null, ct);
}
