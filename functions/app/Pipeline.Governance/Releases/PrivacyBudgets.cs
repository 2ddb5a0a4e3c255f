using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Keeps what the releases of each dataset have told, so that all of them together stay within its budget. A charge has a name, and counts once
/// however often it is made.</summary>
internal sealed class PrivacyBudgets(IObjectStore store, TimeProvider time)
{
    /// <summary>The budget of a dataset; null where it has none.</summary>
    public async Task<PrivacyBudget?> FindAsync(string dataset, CancellationToken cancellationToken) =>
        (await store.FindJsonAsync<PrivacyBudget>(Release.Container, PathOf(dataset), StoredJson.Options, cancellationToken))?.Value.At(time.GetUtcNow());

    /// <summary>Gives a dataset its terms. What was spent stays spent.</summary>
    /// <returns>The terms that it had, where those are others.</returns>
    /// <exception cref="ConflictException">It has others, and they are not to be replaced.</exception>
    public async Task<BudgetTerms?> SetAsync(string dataset, BudgetTerms terms, bool replaces, CancellationToken cancellationToken)
    {
        BudgetTerms? former = null;
        await ChangeAsync(dataset, budget =>
        {
            former = budget?.Terms is { } has && has != terms ? has : null;
            if (former is not null && !replaces)
                throw new ConflictException($"Dataset '{dataset}' has a privacy budget of {former}, shared by all its releases. Omit 'budget' to keep it, or change it for all with --change-budget (changeBudget=1 in the URL).");
            return budget is null ? new PrivacyBudget(terms.Epsilon, Duration.Format(terms.Period), time.GetUtcNow(), [])
                : budget.Terms == terms ? null
                : budget with { Epsilon = terms.Epsilon, Period = Duration.Format(terms.Period) };
        }, cancellationToken);
        return former;
    }

    /// <summary>Takes a part of the budget.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="name">What it is for. The same name is not charged twice.</param>
    /// <param name="epsilon">How much.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ConflictException">There is not so much left; the message says when there is.</exception>
    public Task ChargeAsync(string dataset, string name, double epsilon, CancellationToken cancellationToken) => ChangeAsync(dataset, budget =>
    {
        if (budget is null)
            throw new ConflictException($"Dataset '{dataset}' no longer has a privacy budget. Approve the release again.");
        if (budget.Charges.Any(c => c.Name == name))
            return null;
        return budget.Has(epsilon) ? budget with { Charges = [.. budget.Charges, new BudgetCharge(name, epsilon, time.GetUtcNow())] }
            : throw new ConflictException(FormattableString.Invariant(
                $"Privacy budget exhausted: {budget.Spent:0.###} of {budget.Epsilon:0.###} spent, and a result costs {epsilon:0.###}. Enough is available from {budget.AvailableFrom(epsilon):yyyy-MM-dd HH:mm} UTC. Earlier results are retained."));
    }, cancellationToken);

    private async Task ChangeAsync(string dataset, Func<PrivacyBudget?, PrivacyBudget?> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var found = await store.FindJsonAsync<PrivacyBudget>(Release.Container, PathOf(dataset), StoredJson.Options, cancellationToken);
            if (change(found?.Value.At(time.GetUtcNow())) is not { } changed)
                return;
            try
            {
                var condition = found is { } known ? WriteCondition.IfMatch(known.ETag) : WriteCondition.IfAbsent;
                await store.WriteAsync(Release.Container, PathOf(dataset), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(changed, StoredJson.Options)), condition, cancellationToken);
                return;
            }
            catch (ConditionFailedException)
            {
                // Another request was faster: look at what it has left.
            }
        }
    }

    private static string PathOf(string dataset) => $"_budgets/{dataset}.json";
}

/// <summary>The budget of a dataset, and what was taken from it.</summary>
/// <param name="Epsilon">What all answers may take together in any period.</param>
/// <param name="Period">The period's length, such as <c>30d</c>.</param>
/// <param name="Since">When it was made.</param>
/// <param name="Charges">What was taken in the last period.</param>
internal sealed record PrivacyBudget(double Epsilon, string Period, DateTimeOffset Since, IReadOnlyList<BudgetCharge> Charges)
{
    private TimeSpan Length => Duration.TryParse(Period, out var length) ? length : TimeSpan.FromDays(3_650);

    /// <summary>Its terms.</summary>
    internal BudgetTerms Terms => new(Epsilon, Length);

    /// <summary>What is taken.</summary>
    internal double Spent => Charges.Sum(c => c.Epsilon);

    /// <summary>Whether so much is left.</summary>
    internal bool Has(double epsilon) => Spent + epsilon <= Epsilon + 1e-9; // Sums of decimal fractions may be a little too large.

    /// <summary>When there is enough for an answer again: whatever was taken counts for one period.</summary>
    internal DateTimeOffset AvailableFrom(double epsilon)
    {
        var times = Charges.Select(c => c.At + Length).Order().ToList();
        return times.Find(at => At(at).Has(epsilon)) is { Ticks: > 0 } enough ? enough : times[^1];
    }

    /// <summary>The budget as it stands at a time: what was taken longer ago than a period no longer counts.</summary>
    internal PrivacyBudget At(DateTimeOffset now) => this with { Charges = [.. Charges.Where(c => c.At > now - Length)] };
}

/// <summary>A part of a budget that was taken.</summary>
/// <param name="Name">What for.</param>
/// <param name="Epsilon">How much.</param>
/// <param name="At">When.</param>
internal sealed record BudgetCharge(string Name, double Epsilon, DateTimeOffset At);
