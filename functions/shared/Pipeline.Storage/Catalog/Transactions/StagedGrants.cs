using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Commits the staged GRANT, REVOKE and ALTER … OWNER TO. The grants are stored apart from the logs, so they cannot change at the same
/// moment. What
/// takes a right away therefore precedes the decision, and what gives one follows the new versions. A crash between leaves fewer rights.
/// </summary>
internal sealed class StagedGrants(DatasetCatalog catalog)
{
    /// <summary>Those of a transaction, with the names that their tables have now, and without those of dropped tables.</summary>
    public static List<StagedGrant> Of(TransactionRecord record) =>
        [.. record.Grants.Select(one => Follow(record, one).Current).OfType<StagedGrant>()];

    /// <summary>Takes away the rights that the statements take away.</summary>
    /// <exception cref="StorageException">Another session has dropped or renamed one of their tables.</exception>
    public async Task RestrictAsync(TransactionRecord record, List<string> warnings, CancellationToken ct)
    {
        foreach (var grant in record.Grants.Where(grant => grant.TableId is not null))
        {
            var name = grant.Statement.On.Name;
            if ((await catalog.Log.FindAsync(name, ct))?.Metadata.Id != grant.TableId) throw TransactionStore.Conflict(name);
        }

        // Users who revoke their own rights still need them for the statements before.
        foreach (var grant in record.Grants.Where(grant => grant.Statement.Operation != AccessStatement.Revoke || !NamesItsUser(grant)))
        {
            // Grants stay with a name, for its next table and for an UNDROP.
            var (former, current) = Follow(record, grant);
            foreach (var statement in former.Append(current?.Statement).OfType<AccessStatement>())
                warnings.AddRange(await RestrictAsync(record, statement, grant.Job, ct));
        }
    }

    /// <summary>Runs the statements of a transaction whose tables are published. Each has its effect once.</summary>
    public async Task ApplyAsync(TransactionRecord record, List<string> warnings, CancellationToken ct)
    {
        foreach (var grant in Of(record))
        {
            var (job, statement, user, _) = grant;
            using var asUser = AccessContext.Enter(_ => Task.FromResult(user));
            try
            {
                var notices = await catalog.Access.RunAsync(statement, job, ct);
                if (statement.Operation != AccessStatement.Revoke || NamesItsUser(grant)) warnings.AddRange(notices);
            }
            catch (StorageException e) when (!e.IsTransient && !e.IsOutage)
            {
                warnings.Add($"The transaction has committed, but {statement.ToSql()} was no longer possible. {e.Message}");
            }
        }
    }

    private static bool NamesItsUser(StagedGrant grant) => grant.User is { IsOperator: false } user
        && grant.Statement.Principals.Any(name => user.ActsAs(name) || user.ActsAs($"user:{name}") || user.ActsAs($"group:{name}"));

    // The statement under each name that its table has lost since, and under its present one unless it was dropped.
    private static (List<AccessStatement> Former, StagedGrant? Current) Follow(TransactionRecord record, StagedGrant grant)
    {
        var (former, statement) = (new List<AccessStatement>(), grant.Statement);
        if (ChangesOfSchema(record, statement) is [.., { After: null }]) return ([statement], null);
        foreach (var drop in record.Commits.Skip(grant.Position).Where(commit => commit.Effect == StagedEffect.Drops))
        {
            if (statement.On.Type != SecurableType.Table || !SqlNames.Same(drop.Table, statement.On.Name)) continue;
            former.Add(statement);
            if (record.Commits.FirstOrDefault(commit => commit.Job == drop.Job && commit.Origin is not null) is not { } renamed)
                return (former, null);
            statement = statement with { On = statement.On with { Name = renamed.Table } };
        }

        return (former, grant with { Statement = statement });
    }

    private static List<StagedSchema> ChangesOfSchema(TransactionRecord record, AccessStatement statement) =>
        [.. record.Schemas.Where(one => statement.On.Type == SecurableType.Schema && SqlNames.Same(one.Name, statement.On.Name))];

    private async Task<IReadOnlyList<string>> RestrictAsync(
        TransactionRecord record, AccessStatement statement, string job, CancellationToken ct)
    {
        var name = statement.On.Name;
        var endsFree = statement.On.Type == SecurableType.Table && record.DefinitionOf(name)?.Effect == StagedEffect.Drops;
        if (endsFree && record.Find(name) is { IsReserved: true, View: null }) return [];
        if (ChangesOfSchema(record, statement) is [.., { After: null }] dropped)
        {
            if (dropped[0].Before is null) return [];
            endsFree = true;
        }

        // What the transaction drops can be found only outside it.
        return await catalog.Access.In(endsFree ? null : OpenTransaction.ForReading(record)).RestrictAsync(statement, $"{job}~{name}", ct);
    }
}
