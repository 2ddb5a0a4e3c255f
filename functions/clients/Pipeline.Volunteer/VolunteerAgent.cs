using System.Collections.Concurrent;
using System.Threading.Channels;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;

namespace Pipeline.Embedded.Volunteer;

/// <summary>A volunteer's client at work: asks for tasks, computes several at a time, sends results, and hears from the server which tasks
/// nobody needs any more. All that counts is on the disk, so that a kill costs no more than the time since the last checkpoint.</summary>
internal sealed class VolunteerAgent : IDisposable
{
    // What a server sends beyond that was never asked for.
    private const int MostHeld = 1_000;

    private readonly VolunteerSettings _settings;
    private readonly GridClient _client;
    private readonly VolunteerFolder _folder;
    private readonly IReadOnlyList<IGridApplication> _applications;
    private readonly Action<VolunteerEvent> _tell;
    private readonly PauseSwitch _pause;
    private readonly Random _random;
    private readonly Retry _retry;
    private readonly WorkFiles _files;
    private readonly WorkBuffer _buffer;
    private readonly TaskRunner _runner;
    private readonly ResultSender _sender;
    private readonly ConcurrentDictionary<string, HeldTask> _held = new(StringComparer.Ordinal);
    private readonly Channel<HeldTask> _finished = Channel.CreateUnbounded<HeldTask>();
    private readonly ConcurrentDictionary<Task, bool> _lives = new();
    private readonly SemaphoreSlim _slotFreed = new(0);
    private readonly SemaphoreSlim _computing;
    private readonly Lock _taking = new();
    private readonly List<HashSet<string>> _droppedDuringRequests = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _fault = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ProjectTrust? _trust;
    private volatile string _state = "starting";
    private bool _isAway;
    private int _reported;
    private int _failed;

    public VolunteerAgent(VolunteerSettings settings, GridClient client, VolunteerFolder folder, IReadOnlyList<IGridApplication> applications, PauseSwitch pause, Action<VolunteerEvent> tell)
    {
        (_settings, _client, _folder, _applications, _pause, _tell) = (settings, client, folder, applications, pause, tell);
        _random = new Random(settings.Seed);
        _computing = new SemaphoreSlim(settings.Tasks);
        _retry = new Retry(settings, _random, Away);
        _files = new WorkFiles(client, folder, settings);
        _buffer = new WorkBuffer(settings);
        _runner = new TaskRunner(settings, pause);
        _sender = new ResultSender(client);
    }

    /// <summary>How it stands.</summary>
    public VolunteerStatus Status => new(
        _pause.IsPaused ? "paused" : _state, _reported, _failed,
        [.. _held.Values.OrderBy(task => task.Id, StringComparer.Ordinal).Select(task => new TaskStatus(
            task.Id, task.Assignment.Application.Name, task.Assignment.UnitName, task.Stage, task.FractionDone, task.CpuSeconds, task.Assignment.Deadline))]);

    /// <summary>Works until it is stopped, or until there is nothing left to do of what the settings ask for.</summary>
    /// <param name="stop">Stops; running tasks are saved first.</param>
    /// <exception cref="OperationCanceledException">It was stopped.</exception>
    /// <exception cref="ServerRefusedException">The server does not know this client, or has barred it.</exception>
    /// <exception cref="UntrustedWorkException">The project's key is not the trusted one.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await using var registration = stop.Register(_ending.Cancel);
        var ending = _ending.Token;
        Task[] loops = [];
        try
        {
            // First, so that no task starts while it is not allowed.
            if (_settings.Conditions is { } conditions)
                loops = [conditions.WatchAsync(_pause, _tell, _settings.Time, ending)];
            loops = [.. loops, WatchPauseFileAsync(ending)];
            await StartAsync(ending);
            loops = [.. loops, WorkAsync(ending), ReportAsync(ending), HeartbeatsAsync(ending)];
            // None of them ends but by what it throws.
            await await Task.WhenAny([.. loops, _fault.Task]);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // What was asked for is done.
        }
        finally
        {
            await _ending.CancelAsync();
            // A loop may be adding a task, which must be saved too.
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_lives.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        stop.ThrowIfCancellationRequested();
    }

    public void Dispose()
    {
        foreach (var task in _held.Values)
            task.Dispose();
        _files.Dispose();
        _slotFreed.Dispose();
        _computing.Dispose();
        _ending.Dispose();
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        var registration = new Registration(_client, _folder, _settings, _retry);
        var (identity, key, isNew) = await registration.EnsureAsync(cancellationToken);
        if (isNew)
            _tell(new VolunteerEvent("registered", $"Registered with {_client.Address} as volunteer {identity.VolunteerId}, host {identity.HostId}; its key is {key.Fingerprint}"));
        _trust = new ProjectTrust(key, identity.HostId!, _applications, _settings);
        foreach (var task in _folder.Load().OrderBy(task => task.Assignment.Deadline))
        {
            if (Refusal(task.Signed) is null)
                Live(task, refusal: null);
            else
                VolunteerFolder.Remove(task);
        }
        _state = "working";
        // Last, so that the stored tasks run while the server cannot be reached.
        if (!isNew)
            await registration.UpdateAsync(cancellationToken);
        if (_settings.HasChosenName && (!isNew || _settings.Invitation is not null))
            await registration.RenameAsync(identity, cancellationToken);
    }

    private async Task WorkAsync(CancellationToken cancellationToken)
    {
        var trusted = new List<ApplicationVersion>();
        string? notice = null;
        while (true)
        {
            await _pause.WaitAsync(cancellationToken);
            var free = Math.Min(MostHeld - _held.Count, _buffer.TasksWanted(Unfinished()));
            if (free <= 0 || Remaining() <= 0)
            {
                await _slotFreed.WaitAsync(cancellationToken);
                continue;
            }
            if (trusted.Count == 0)
            {
                var list = await _retry.UntilAnsweredAsync(_client.ApplicationsAsync, cancellationToken);
                trusted.AddRange(_trust!.Applications(list));
                var lacking = _trust.Lacking(list);
                if (trusted.Count == 0)
                    throw new UntrustedWorkException($"The project has no application that is built into this client and signed by its key.{(lacking is null ? "" : $" {lacking}.")}");
                if (lacking is not null)
                    _tell(new VolunteerEvent("lacking", lacking));
            }
            var answer = await RequestTasksAsync(
                token => _client.WorkAsync(Ask(Math.Min(free, Remaining()), trusted), token), work => work.Assignments, cancellationToken);
            if (answer.Notice is not null && answer.Notice != notice)
                _tell(new VolunteerEvent("notice", GridClient.Shown(answer.Notice)));
            notice = answer.Notice;
            if (answer.Assignments.Count > 0)
                continue;
            if (_settings.UntilIdle && _held.IsEmpty)
                await _ending.CancelAsync();
            var pause = Math.Clamp(answer.RetryAfterSeconds, 0.1, 3_600);
            double jitter;
            lock (_random)
                jitter = 1 + 0.5 * _random.NextDouble();
            await Task.Delay(TimeSpan.FromSeconds(pause * jitter), _settings.Time, cancellationToken);
        }
    }

    private WorkRequest Ask(int tasks, IReadOnlyList<ApplicationVersion> trusted) => new(
        tasks * 3_600.0 * _settings.CpuShare, tasks, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / Math.Max(1, _settings.Tasks),
        _buffer.FreeDisk([.. _held.Values]), trusted, _folder.CachedFiles(), [.. _held.Keys], _settings.WorkWait.TotalSeconds);

    private List<Assignment> Unfinished() =>
        [.. _held.Values.Where(task => task.Stage <= TaskStage.Running).Select(task => task.Assignment)];

    // Tasks that may still be taken up before the wanted number of results is reached.
    private int Remaining() => _settings.Count is { } count ? count - _reported - _held.Count : int.MaxValue;

    // A work request and a heartbeat may bring the same task. By the time of the later response, it may be held, or reported and dropped.
    private async Task<TResponse> RequestTasksAsync<TResponse>(
        Func<CancellationToken, Task<TResponse>> send,
        Func<TResponse, IReadOnlyList<SignedAssignment>> tasksOf,
        CancellationToken cancellationToken)
    {
        var dropped = new HashSet<string>(StringComparer.Ordinal);
        lock (_taking)
            _droppedDuringRequests.Add(dropped);
        try
        {
            var response = await _retry.UntilAnsweredAsync(send, cancellationToken);
            foreach (var signed in tasksOf(response))
                Accept(signed, dropped);
            return response;
        }
        finally
        {
            lock (_taking)
                _droppedDuringRequests.Remove(dropped);
        }
    }

    private void Accept(SignedAssignment signed, HashSet<string> dropped)
    {
        lock (_taking)
        {
            if (signed?.Assignment is not { } work || !GridNames.IsId(work.ResultId) || _held.Count >= MostHeld)
                return;
            if (_held.ContainsKey(work.ResultId) || dropped.Contains(work.ResultId))
                return;
            Live(_folder.Add(signed), Refusal(signed));
        }
    }

    private string? Refusal(SignedAssignment signed)
    {
        try
        {
            _trust!.Check(signed);
            return null;
        }
        catch (UntrustedWorkException e)
        {
            return e.Message;
        }
    }

    private void Live(HeldTask task, string? refusal)
    {
        if (!_held.TryAdd(task.Id, task))
            return;
        if (refusal is not null)
        {
            _tell(new VolunteerEvent("refused", $"{task.Id} was rejected: {refusal}", task.Id));
            task.End(TaskOutcome.Failed(refusal), default);
        }
        var life = LiveAsync(task);
        _lives[life] = true;
        _ = life.ContinueWith(ended => _lives.TryRemove(ended, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private async Task LiveAsync(HeldTask task)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(task.Aborted, _ending.Token);
        try
        {
            if (task.Outcome is null)
                await ComputeAsync(task, ending.Token);
            if (task.Outcome!.Success)
            {
                task.Stage = TaskStage.Uploading;
                _slotFreed.Release();
                await _sender.SendAsync(task, _retry, ending.Token);
            }
            task.Stage = TaskStage.Reporting;
            await _finished.Writer.WriteAsync(task, ending.Token);
        }
        catch (OperationCanceledException) when (task.Aborted.IsCancellationRequested)
        {
            Drop(task);
            _tell(new VolunteerEvent("aborted", $"{task.Id} is no longer needed", task.Id));
        }
        catch (OperationCanceledException)
        {
            // Stopped; what there is of it is on the disk.
        }
        catch (Exception e)
        {
            _fault.TrySetException(e);
        }
    }

    private async Task ComputeAsync(HeldTask task, CancellationToken cancellationToken)
    {
        try
        {
            await _retry.UntilDoneAsync(token => _files.DownloadAsync(task, Needed, token), cancellationToken);
            task.Stage = TaskStage.Queued;
            await RunInTurnAsync(task, cancellationToken);
        }
        catch (Exception e) when (e is UntrustedWorkException || (e is ServerRefusedException { IsOfIdentity: false }))
        {
            _tell(new VolunteerEvent("refused", $"{task.Id} was rejected: {e.Message}", task.Id));
            task.End(TaskOutcome.Failed(e.Message), default);
        }
    }

    private async Task RunInTurnAsync(HeldTask task, CancellationToken cancellationToken)
    {
        await _computing.WaitAsync(cancellationToken);
        try
        {
            var application = _trust!.Check(task.Signed);
            var payload = await _retry.UntilAnsweredAsync(token => _files.OpenAsync(task, Needed, token), cancellationToken);
            task.Stage = TaskStage.Running;
            var continued = File.Exists(task.CheckpointPath) ? " from its checkpoint" : "";
            _tell(new VolunteerEvent("started", $"{task.Id} started{continued}: {application.Name}, {task.Assignment.UnitName}", task.Id));
            await _runner.RunAsync(task, application, payload, cancellationToken);
            _buffer.Record(task.Assignment, task.Outcome!);
            _tell(new VolunteerEvent("finished", $"{task.Id} {(task.Outcome!.Success ? $"finished in {task.Outcome.CpuSeconds:0.0} s" : $"failed: {task.Outcome.Error}")}", task.Id));
        }
        finally
        {
            _computing.Release();
        }
    }

    private HashSet<string> Needed() => [.. _held.Values.SelectMany(task => task.Assignment.SharedFiles).Select(file => file.Sha256)];

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        while (await _finished.Reader.WaitToReadAsync(cancellationToken))
        {
            var tasks = new List<HeldTask>();
            while (tasks.Count < ResultSender.MaxReportsPerRequest && _finished.Reader.TryRead(out var task))
                tasks.Add(task);
            var answers = (await _retry.UntilAnsweredAsync(token => _client.ReportAsync(new ReportRequest([.. tasks.Select(Report)]), token), cancellationToken))
                .Answers.GroupBy(answer => answer.ResultId).ToDictionary(group => group.Key, group => group.First());
            foreach (var task in tasks)
            {
                var taken = answers.GetValueOrDefault(task.Id);
                var counts = task.Outcome!.Success && taken?.State is ReportAnswer.Accepted or ReportAnswer.Known;
                Interlocked.Increment(ref counts ? ref _reported : ref _failed);
                Drop(task);
                _tell(new VolunteerEvent("reported", $"{task.Id} reported: {taken?.State ?? "no response"}{(taken?.Reason is { } reason ? $" ({reason})" : "")}", task.Id));
            }
            if (_settings.Count is { } count && _reported >= count)
                await _ending.CancelAsync();
        }
    }

    private static ResultReport Report(HeldTask task)
    {
        var outcome = task.Outcome!;
        return new ResultReport(
            task.Id, outcome.Success, outcome.Error, outcome.CpuSeconds, outcome.ElapsedSeconds, ClaimedCredit(task.Assignment), outcome.ResultSha256, outcome.ResultBytes)
        {
            Content = task.InlineResult,
        };
    }

    // Only servers up to version 1.5 use the claim: 200 for a day of 10^9 operations a second.
    private static double ClaimedCredit(Assignment work) => Math.Clamp(work.Flops / 86_400e9 * 200, 0, 1e9);

    private async Task HeartbeatsAsync(CancellationToken cancellationToken)
    {
        var pause = _settings.HeartbeatEvery ?? TimeSpan.FromMinutes(1);
        while (true)
        {
            await Task.Delay(pause, _settings.Time, cancellationToken);
            var tasks = _held.Values.Take(1_000).Select(task => new TaskProgress(task.Id, task.FractionDone, task.CpuSeconds)).ToList();
            var answer = await RequestTasksAsync(
                token => _client.HeartbeatAsync(new HeartbeatRequest(tasks), token), heartbeat => heartbeat.Resend, cancellationToken);
            if (_settings.HeartbeatEvery is null && answer.RetryAfterSeconds is { } seconds)
                pause = TimeSpan.FromSeconds(Math.Clamp(seconds, 1, 3_600));
            foreach (var id in answer.Abort)
            {
                if (_held.TryGetValue(id ?? "", out var task))
                    task.Abort();
            }
        }
    }

    private async Task WatchPauseFileAsync(CancellationToken cancellationToken)
    {
        if (_settings.PauseFile is not { } file)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            return;
        }
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500), _settings.Time);
        var paused = false;
        do
        {
            if (File.Exists(file) == paused)
                continue;
            paused = !paused;
            _pause.SetByFile(paused);
            _tell(new VolunteerEvent(paused ? "paused" : "resumed", paused ? $"Paused while {file} exists" : $"{file} was removed: resuming"));
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    private void Drop(HeldTask task)
    {
        lock (_taking)
        {
            VolunteerFolder.Remove(task);
            _held.TryRemove(task.Id, out _);
            foreach (var dropped in _droppedDuringRequests)
                dropped.Add(task.Id);
        }
        _slotFreed.Release();
    }

    private void Away((ServerAwayException Fault, TimeSpan Pause)? what)
    {
        var wasAway = Interlocked.Exchange(ref _isAway, what is not null);
        _state = what is null ? "working" : $"waiting for the server; next request in {what.Value.Pause.TotalSeconds:0} s";
        if (what is null && wasAway)
            _tell(new VolunteerEvent("back", "The server is available again"));
        else if (what is { } away && !wasAway)
            _tell(new VolunteerEvent("away", $"{away.Fault.Message} Retrying in {away.Pause.TotalSeconds:0.0} s, then with backoff"));
    }
}
