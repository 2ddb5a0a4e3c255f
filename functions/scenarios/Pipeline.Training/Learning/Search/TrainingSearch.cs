namespace Pipeline.Training;

/// <summary>A search over candidates by successive halving (Jamieson and Talwalkar 2016): all train for some epochs, then the better half for twice as
/// many, and so on. One trains at a time, with all workers.</summary>
/// <param name="Trials">How far the candidates are.</param>
/// <param name="Alive">The numbers of those that go on.</param>
/// <param name="Current">Which of these trains.</param>
/// <param name="Until">The epoch up to which they train now.</param>
public sealed record TrainingSearch(IReadOnlyList<TrainingCursor> Trials, IReadOnlyList<int> Alive, int Current, int Until)
{
    /// <summary>The number of the candidate that trains.</summary>
    internal int Trial => Alive[Current];

    /// <summary>Whether only the best is left, and has trained to its end.</summary>
    internal bool IsOver => Alive.Count == 1 && IsDone(Trials[Alive[0]]);

    /// <summary>Starts with all candidates.</summary>
    internal static TrainingSearch Of(IReadOnlyList<TrainingCursor> trials)
    {
        var until = trials[0].Shape.Epochs;
        for (var left = trials.Count; left > 1 && until > 1; left = (left + 1) / 2)
            until = (until + 1) / 2;
        return new TrainingSearch(trials, [.. Enumerable.Range(0, trials.Count)], 0, until);
    }

    /// <summary>What comes after an epoch, or after a candidate has failed.</summary>
    /// <param name="at">How far the candidate is.</param>
    internal TrainingSearch After(TrainingCursor at)
    {
        var search = this with { Trials = [.. Trials.Select((trial, i) => i == Trial ? at : trial)] };
        while (!search.IsOver && search.HasEnough(search.Trials[search.Trial]))
            search = search.Current + 1 < search.Alive.Count ? search with { Current = search.Current + 1 } : search.Halved();
        return search;
    }

    private static bool IsDone(TrainingCursor trial) => trial.Failed is not null || trial.Round >= trial.Shape.Rounds || trial.Last is { Stop: true };

    private bool HasEnough(TrainingCursor trial) => IsDone(trial) || trial.Last?.Epoch >= Until;

    // Of equally good ones, the first.
    private TrainingSearch Halved()
    {
        var judged = Trials[0].Shape.Judged;
        var sign = judged is not null && Metrics.GreaterIsBetter(judged) ? -1 : 1;
        var ranked = Alive.OrderBy(i => Trials[i].Failed is not null || Trials[i].Last is null).ThenBy(i => sign * (judged is null ? Trials[i].Last?.Loss : Trials[i].Last?.BestValue)).ThenBy(i => i);
        var isLast = Until >= Trials[0].Shape.Epochs;
        return this with { Alive = [.. ranked.Take(isLast ? 1 : (Alive.Count + 1) / 2).Order()], Current = 0, Until = Math.Min(2 * Until, Trials[0].Shape.Epochs) };
    }
}
