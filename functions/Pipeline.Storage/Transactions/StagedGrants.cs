using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A statement about grants that waits for a COMMIT.</summary>
/// <param name="Job">The job that has staged it.</param>
/// <param name="Statement">The statement.</param>
/// <param name="User">Who has run it; null for the app.</param>
/// <param name="Position">How many commits the transaction had staged before it.</param>
internal sealed record StagedGrant(string Job, AccessStatement Statement, Identity? User, int Position);

/// <summary>
/// Stages GRANT, REVOKE and ALTER … OWNER TO. The grants are stored apart from the logs, so they cannot change at the same moment. What
/// takes a right away therefore precedes the decision, and what gives one follows the new versions. A crash between leaves fewer rights.
/// </summary>
internal sealed class StagedGrants(DatasetCatalog catalog)
{
    /// <summary>Those of a transaction, with the names that their tables have now, and without those of dropped tables.</summary>
    public static List<StagedGrant> Of(TransactionRecord record) =>
        [.. record.Grants.Select(one => Follow(record, one)).OfType<StagedGrant>()];

    /// <summary>Stages the running statement, unless an earlier attempt has.</summary>
    public async Task AddAsync(AccessStatement statement, CancellationToken ct)
    {
        while (await catalog.Log.Staged.RunningAsync(ct) is var record && record.Grants.All(grant => grant.Job != record.RunningJob))
        {
            var grant = new StagedGrant(record.RunningJob!, statement, await AccessContext.FindUserAsync(ct), record.Commits.Count);
            TransactionScope.Current!.Keep(
                await catalog.Log.Transactions.TryWriteAsync(record with { Grants = [.. record.Grants, grant] }, ct));
        }
    }

    /// <summary>Takes away the rights that the statements take away.</summary>
    public async Task RestrictAsync(TransactionRecord record, List<string> warnings, CancellationToken ct)
    {
        using var scope = TransactionScope.Enter(record);
        foreach (var grant in Of(record).Where(_ => record.Tables.Count > 0))
            warnings.AddRange(await catalog.Access.RestrictAsync(grant.Statement, $"{grant.Job}~restrict", ct));
    }

    /// <summary>Runs the statements of a transaction whose tables are published. Each has its effect once.</summary>
    public async Task ApplyAsync(TransactionRecord record, List<string> warnings, CancellationToken ct)
    {
        foreach (var (job, statement, user, _) in Of(record))
        {
            using var asUser = AccessContext.Enter(_ => Task.FromResult(user));
            try
            {
                var notices = await catalog.Access.RunAsync(statement, job, ct);
                if (statement.Operation != AccessStatement.Revoke || record.Tables.Count == 0) warnings.AddRange(notices);
            }
            catch (StorageException e) when (!e.MayHeal && !e.IsOutage)
            {
                warnings.Add($"The transaction has committed, but {statement.ToSql()} was no longer possible. {e.Message}");
            }
        }
    }

    private static StagedGrant? Follow(TransactionRecord record, StagedGrant grant)
    {
        var on = grant.Statement.On;
        foreach (var drop in record.Commits.Skip(grant.Position).Where(commit => commit.Effect == StagedEffect.Drops))
        {
            if (on.Type != SecurableType.Table || !NameScope.Same(drop.Table, on.Name)) continue;
            if (record.Commits.FirstOrDefault(commit => commit.Job == drop.Job && commit.Origin is not null) is not { } renamed)
                return null;
            on = on with { Name = renamed.Table };
        }

        return grant with { Statement = grant.Statement with { On = on } };
    }
}
