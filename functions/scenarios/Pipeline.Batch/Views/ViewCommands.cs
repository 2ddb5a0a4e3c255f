using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Checks and runs the commands that create, rename and comment on a plain view. Each may run twice.</summary>
internal sealed class ViewCommands(DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>Checks a command against the view that its target is. Returns null if there is nothing to do.</summary>
    /// <exception cref="StorageException">It does not fit.</exception>
    public async Task<CatalogCommand?> PlanAsync(CatalogCommand command, ViewDefinition stored, CancellationToken ct)
    {
        if (command.Statement.Action is not (CatalogAction.CreateView or CatalogAction.Comment))
            await datasets.Access.EnsureMayAlterAsync(DataUse.Dataset(command.Statement.Target), ct);
        switch (command.Statement)
        {
            case { Action: CatalogAction.CreateView } create:
                return create.IsConditional ? null : throw Exists(create.Target);
            case { Action: CatalogAction.ReplaceView }:
                var view = command.View!;
                return command with { View = stored with { Query = view.Query, Tables = view.Tables, PostgresTypes = view.PostgresTypes } };
            case { Renames: true, NewName: { } name }:
                if (await datasets.Names.ResolveAsync(name, ct) is { } taken) throw TableRename.Taken(taken);
                await datasets.Access.EnsureMayTakeNameAsync(DataUse.Dataset(name), ct);
                await PlainViews.EnsureNoCycleAsync(name, stored.Tables.Values, datasets, [], ct);
                return command with { View = stored };
            default:
                return command with { View = stored };
        }
    }

    /// <summary>Runs a command that drops nothing.</summary>
    /// <exception cref="StorageException">Another statement has come between.</exception>
    public async Task RunAsync(CatalogStatement statement, ViewDefinition view, CancellationToken ct)
    {
        var name = statement.Target;
        if (statement.Action == CatalogAction.ReplaceView && view.IsPartitioned())
        {
            await AttachPartitionAsync(name, view, ct);
        }
        else if (tables.Staging is { } staging)
        {
            await staging.DefineViewAsync(name, statement.Edits is [SetComment edit] ? With(view, edit) : view, ct);
        }
        else if (statement.Renames)
        {
            await RenameAsync(name, statement.NewName!, view, ct);
        }
        else if (statement.Edits is [SetComment comment])
        {
            if (!await ViewFiles.TryUpdateAsync(datasets.Store, name, stored => With(stored, comment), ct))
                throw new WriteConflictException(name);
        }
        else if (!await ViewFiles.TryWriteAsync(datasets.Store, name, view, statement.Action == CatalogAction.ReplaceView, ct)
            && !statement.IsConditional)
        {
            throw Exists(name);
        }
    }

    // The definition was made from an earlier one, so it lacks a partition that another session has attached since.
    private async Task AttachPartitionAsync(string name, ViewDefinition view, CancellationToken ct)
    {
        if (tables.Staging is not { } staging)
        {
            if (!await ViewFiles.TryUpdateAsync(datasets.Store, name, Replace, ct)) throw new WriteConflictException(name);
            return;
        }

        // The COMMIT notices the changes after the staging.
        var committed = await ViewFiles.FindAsync(datasets.Store, name, ct);
        var visible = await datasets.Relations.FindAsync(name, ct) as StoredDefinition ?? throw TransactionStore.Conflict(name);
        await staging.DefineViewAsync(name, Replace(visible.View), ct);
        if (committed is not null && !await ViewFiles.HasAsync(datasets.Store, name, committed, ct)) throw TransactionStore.Conflict(name);

        ViewDefinition Replace(ViewDefinition stored) =>
            stored.Tables.Values.Except(view.Tables.Values).Any() ? throw new WriteConflictException(name) : view;
    }

    private async Task RenameAsync(string name, string newName, ViewDefinition view, CancellationToken ct)
    {
        if (await ViewFiles.HasAsync(datasets.Store, name, view, ct))
        {
            if (await datasets.Names.ResolveAsync(newName, ct) is null)
                ReadWarnings.Add(await datasets.Access.BeforeRenameAsync(name, newName, ct));
            if (await datasets.Log.FindAsync(newName, ct) is not null
                || !await ViewFiles.TryWriteAsync(datasets.Store, newName, view, replaces: false, ct))
                throw TableRename.Taken(newName);
            await tables.DeleteAsync(name, state => state.Table is null, ct, CommitTracker.MarkCommitted);
            return;
        }

        // An earlier attempt has come further, or the view has been changed.
        if (!await ViewFiles.HasAsync(datasets.Store, newName, view, ct)) throw new WriteConflictException(name);
        await tables.DeleteAsync(name, state => state is NameState.Marked, ct);
    }

    private static ViewDefinition With(ViewDefinition view, SetComment comment)
    {
        if (comment.Column is null) return view with { Comment = comment.Text };
        var comments = view.ColumnComments?.ToDictionary() ?? [];
        if (comment.Text is null) comments.Remove(comment.Column);
        else comments[comment.Column] = comment.Text;
        return view with { ColumnComments = comments };
    }

    private static StorageException Exists(string name) =>
        new($"The view '{name}' already exists. Write CREATE OR REPLACE VIEW.") { Code = ErrorCodes.DuplicateTable };
}
