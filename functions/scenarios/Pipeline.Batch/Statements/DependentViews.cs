using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Decides what happens to the views that read what a statement drops or renames. Views find their sources by name.</summary>
internal static class DependentViews
{
    private const int MaxNamed = 20;

    /// <summary>The statement with the views that it drops, or with a warning that names those that it breaks.</summary>
    /// <exception cref="StorageException">It has RESTRICT, and there are some.</exception>
    public static async Task<PlannedStatement> PlanAsync(PlannedStatement planned, QueryLowering lowering, CancellationToken ct)
    {
        var statement = planned.Command!.Statement;
        var widens = statement.Action == CatalogAction.WidenColumn;
        var column = widens || statement.Action is CatalogAction.DropColumn or CatalogAction.RenameColumn ? statement.Column : null;
        if (!statement.Drops && !statement.Renames && column is null) return planned;
        var views = await ViewDependencies.FindAsync(lowering.Datasets.Relations, statement.Target, [statement.Target], ct);
        if (column is not null) views.RemoveAll(view => !SqlTokens.Mentions(view.View!.Query, column));
        // A view in PostgreSQL's dialect has the casts that the column's former type needed.
        if (widens) views.RemoveAll(view => view.View!.PostgresTypes is null);
        if (views.Count == 0) return planned;
        var names = Names(views);
        var subject = column is null ? $"'{statement.Target}'" : $"'{statement.Target}' and name its column '{column}'";
        // A stream would go on, or stop with an alarm, where a view only fails when it is read.
        if (!widens && statement.Behavior == DropBehavior.Warn && views.TrueForAll(view => view.View!.Stream is null))
            return planned with { Notices = [$"These views read {subject}, and fail while nothing has that name: {names}."] };
        if (statement.Behavior == DropBehavior.Cascade && column is null)
        {
            foreach (var view in views) await new Ownership(lowering.Datasets, lowering.Tables).EnsureMayRemoveAsync(view, ct);
            return Cascade(planned, views);
        }

        var undone = statement.NewName is null ? "dropped" : "renamed";
        var remedy = statement.Drops ? "Drop them first, or write CASCADE to drop them too." : "Replace or drop them first.";
        if (widens) (undone, remedy) = ("changed", "Drop them first, and create them again afterwards.");
        throw new StorageException($"Nothing was {undone}, because these views read {subject}: {names}. {remedy}")
        {
            Code = ErrorCodes.DependentObjects,
        };
    }

    /// <summary>A statement that drops views too. Readers go first, so that a statement that is run again finds the rest.</summary>
    public static PlannedStatement Cascade(PlannedStatement planned, List<Relation> views) => views.Count == 0 ? planned : planned with
    {
        Cascaded = [.. views.Select(DroppedRelation.Of).Reverse()],
        Notices = [.. planned.Notices ?? [], $"CASCADE has dropped these views: {Names(views)}."],
    };

    /// <summary>Their names, for a message.</summary>
    public static string Names(List<Relation> relations) => string.Join(", ", relations.Take(MaxNamed).Select(one => $"'{one.Name}'"))
        + (relations.Count > MaxNamed ? $" and {relations.Count - MaxNamed:N0} more" : "");
}
