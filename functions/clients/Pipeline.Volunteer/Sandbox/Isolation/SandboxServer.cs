using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>The sandbox process: runs one module after another for the client that has started it, until the client closes the
/// pipe.</summary>
internal sealed class SandboxServer(SandboxChannel channel, BlockingCollection<SandboxServer.Work> queue)
{
    private const int ThreadStackBytes = 8 << 20;

    private Work? _current;

    public static void Serve(Stream input, Stream output)
    {
        // When the system shuts down, the client must still be able to fetch the checkpoint. The client then kills this process.
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = true);
        new Thread(ProcessPriority.ApplyToSession) { IsBackground = true }.Start();
        var queue = new BlockingCollection<Work>();
        new Thread(() => RunAll(queue), ThreadStackBytes) { IsBackground = true, Name = "WebAssembly" }.Start();
        try
        {
            new SandboxServer(new SandboxChannel(input, output), queue).Respond();
        }
        catch (IOException)
        {
            // The client has closed the pipe.
        }
    }

    private static void RunAll(BlockingCollection<Work> queue)
    {
        var compiler = new ModuleCompiler();
        foreach (var work in queue.GetConsumingEnumerable())
            work.End.SetResult(work.Run.Run(compiler));
    }

    private void Respond()
    {
        channel.Writer.Write((byte)SandboxResponse.Ready);
        while (true)
        {
            channel.Writer.Flush();
            switch ((SandboxRequest)channel.Reader.ReadByte())
            {
                case SandboxRequest.Start:
                    Start();
                    break;
                case SandboxRequest.Poll:
                    Poll(_current!);
                    break;
                case SandboxRequest.Checkpoint:
                    channel.WriteBytes(_current!.Run.Checkpoint?.Write());
                    break;
            }
        }
    }

    private void Start()
    {
        var task = channel.ReadJson<ModuleTask>();
        task = task with { Unit = task.Unit with { Input = channel.ReadBytes() } };
        _current = new Work(new ModuleRun(task, ModuleCheckpoint.Parse(channel.ReadBytes())));
        queue.Add(_current);
    }

    private void Poll(Work work)
    {
        work.Run.Worked = TimeSpan.FromTicks(channel.Reader.ReadInt64());
        if (!work.End.Task.Wait(TimeSpan.FromTicks(channel.Reader.ReadInt64())))
        {
            channel.Writer.Write((byte)SandboxResponse.Running);
            channel.Writer.Write(work.Run.FractionDone);
            return;
        }
        var (report, result) = work.End.Task.Result;
        channel.Writer.Write((byte)SandboxResponse.Ended);
        channel.WriteJson(report);
        channel.WriteBytes(result);
        _current = null;
    }

    /// <summary>A run, and the promise of its end.</summary>
    internal sealed record Work(ModuleRun Run)
    {
        public TaskCompletionSource<(ModuleReport Report, byte[] Result)> End { get; } = new();
    }
}
