using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Checks and applies changes to the definition of a table. Whether its rows fit the result is checked at the commit.</summary>
/// <param name="dataset">The table's name.</param>
/// <param name="definition">Its definition so far.</param>
internal sealed class DefinitionEditor(string dataset, TableDefinition definition)
{
    // Each is evaluated at every commit.
    private const int MaxConstraints = 200;
    private const int MaxNameLength = 255;

    private readonly OrderedDictionary<string, ColumnDefinition> _columns = new(
        definition.Columns.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase).Select(c => KeyValuePair.Create(c.Name, c)),
        StringComparer.OrdinalIgnoreCase);

    private TableConstraints _constraints = definition.Constraints;
    private string? _comment = definition.Comment;
    private Dictionary<string, string?>? _options;

    /// <summary>The definition with the changes.</summary>
    public TableDefinition Result => new([.. _columns.Values], _constraints, _comment) { ChangedOptions = _options };

    /// <summary>What the user should know of them.</summary>
    public List<string> Notices { get; } = [];

    /// <summary>Applies edits in their order.</summary>
    /// <param name="edits">The edits.</param>
    /// <param name="table">The table that they are committed to; null for a new one.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">One does not fit the table.</exception>
    public async Task ApplyAsync(IReadOnlyList<TableEdit> edits, DeltaSnapshot? table, CancellationToken ct)
    {
        foreach (var edit in edits) await ApplyAsync(edit, ct);
        if (definition.Constraints.Exclusive.Any() || _constraints.Exclusive.FirstOrDefault() is not { } exclusive) return;
        if (table is not null && !TableConstraints.MayBeExclusive(table))
        {
            throw Error(ErrorCodes.NotSupported, $"Another program writes dataset '{dataset}', and could not enforce "
                + $"{exclusive.ToSql()}. Copy its rows with CREATE TABLE … AS, and add the constraint there.");
        }

        if (!SchemaNames.IsTemporary(dataset))
            Notices.Add($"Other Delta engines can read '{dataset}' but not write it, because they cannot enforce '{exclusive.Name}'.");
    }

    public void AddColumn(ColumnSchema column) => _columns.Add(column.Name, new ColumnDefinition(column.Name, column.Type));

    /// <summary>Drops a column and, as PostgreSQL does, the constraints that read it.</summary>
    public void DropColumn(string column)
    {
        _columns.Remove(column);
        Notices.AddRange(_constraints.All.Where(own => own.Reads(column)).Select(own => $"The constraint '{own.Name}' was dropped too."));
        _constraints = _constraints.Without(own => own.Reads(column));
    }

    /// <summary>Gives a column another name or type, also in the constraints that read it.</summary>
    /// <exception cref="StorageException">A check no longer fits it.</exception>
    public async Task ChangeColumnAsync(string column, ColumnSchema changed, CancellationToken ct)
    {
        _columns.SetAt(_columns.IndexOf(column), changed.Name, _columns[column] with { Name = changed.Name, Type = changed.Type });
        var checks = _constraints.Checks.ToArray();
        foreach (var (index, check) in _constraints.Checks.Index().Where(check => check.Item.Reads(column)))
            checks[index] = await BindAsync(check.Name, await StoredExpression.RenameAsync(check.Condition, column, changed.Name, ct), ct);
        _constraints = new TableConstraints([.. _constraints.Keys.Select(key => key with { Columns = Renamed(key) })], checks)
        {
            ForeignKeys = _constraints.ForeignKeys?.Select(key => key with { Columns = Renamed(key) }).ToList(),
        };

        List<string> Renamed(TableConstraint key) => [.. key.Columns.Select(own => SqlNames.Same(own, column) ? changed.Name : own)];
    }

    private async Task ApplyAsync(TableEdit edit, CancellationToken ct)
    {
        switch (edit)
        {
            case SetOption property when property.IsProperty():
                (_options ??= [])[property.Name] = TableProperties.Normalize(property);
                break;
            case SetOption option:
                await LoadOptions.CheckAsync(option.Name, option.Value, ct);
                (_options ??= [])[option.Name] = option.Value;
                break;
            case AddKey key:
                Add(key);
                break;
            case AddCheck check:
                var bound = await BindAsync("", check.Condition, ct);
                var name = NewName(check.Name, bound.Columns is [var only] ? $"{only}_check" : "check");
                _constraints = _constraints with { Checks = [.. _constraints.Checks, bound with { Name = name }] };
                break;
            case AddForeignKey key:
                Add(key);
                break;
            case DropConstraint drop:
                Drop(drop);
                break;
            case SetNotNull { IsNotNull: false } rule when _constraints.Keys.Any(key => key.IsPrimary && key.Reads(rule.Column)):
                throw Error(ErrorCodes.InvalidQuery, $"Column '{rule.Column}' is in the primary key. Drop that constraint first.");
            case SetNotNull rule:
                _columns[rule.Column] = Column(rule.Column) with { IsNotNull = rule.IsNotNull };
                break;
            case SetIdentity identity:
                var numbered = IdentityColumn.DefaultOf($"{SchemaNames.WithoutPrefix(dataset)}_{identity.Column}_seq");
                _columns[identity.Column] = Integer(identity.Column) with { IsNotNull = true, Default = numbered };
                if (identity.IsAlways) Notices.Add($"The identity column '{identity.Column}' also accepts values, as with BY DEFAULT.");
                break;
            case SetDefault next when IdentityColumn.Is(next.Value):
                _columns[next.Column] = Integer(next.Column) with { Default = next.Value };
                Notices.Add($"nextval() makes '{next.Column}' an identity column: {IdentityColumn.Rule}.");
                break;
            case SetDefault value:
                await SetAsync(value, ct);
                break;
            case SetPostgresType declared:
                _columns[declared.Column] = Column(declared.Column) with { PostgresType = declared.Type };
                break;
            case SetComment { Column: { } column } comment:
                _columns[column] = Column(column) with { Comment = comment.Text };
                break;
            case SetComment comment:
                _comment = comment.Text;
                break;
        }
    }

    private void Add(AddKey key)
    {
        if (key is { IfNotExists: true, Name: { } given } && Has(given)) return;
        var columns = key.Columns.Select(name => Column(name).Name).Distinct().ToList();
        if (key.IsPrimary && _constraints.Keys.Any(other => other.IsPrimary))
            throw Error(ErrorCodes.InvalidQuery, $"Dataset '{dataset}' can have one primary key. Make the other one UNIQUE.");
        var name = NewName(key.Name, key.IsPrimary ? "pkey" : $"{string.Join('_', columns)}_key");
        _constraints = _constraints with { Keys = [.. _constraints.Keys, new KeyConstraint(name, columns, key.IsPrimary)] };
        if (!key.IsPrimary) return;
        foreach (var column in columns) _columns[column] = _columns[column] with { IsNotNull = true };
    }

    private void Add(AddForeignKey key)
    {
        var columns = key.Columns.Select(name => Column(name).Name).ToList();
        var added = new ForeignKeyConstraint(NewName(key.Name, $"{string.Join('_', columns)}_fkey"), columns, key.References);
        _constraints = _constraints with { ForeignKeys = [.. _constraints.ForeignKeys ?? [], added] };
        Notices.Add($"The foreign key '{added.Name}' is recorded, but not enforced: no write checks it. "
            + "A statement for which it would have to cascade is rejected.");
    }

    private void Drop(DropConstraint drop)
    {
        if (!Has(drop.Name) && !drop.IfExists)
            throw Error(ErrorCodes.UnknownObject, $"Dataset '{dataset}' has no constraint '{drop.Name}'. SHOW CREATE TABLE lists them.");
        _constraints = _constraints.Without(own => SqlNames.Same(own.Name, drop.Name));
    }

    private async Task SetAsync(SetDefault edit, CancellationToken ct)
    {
        var column = Column(edit.Column);
        try
        {
            if (edit.Value is not null) await StoredExpression.BindDefaultAsync(edit.Value, column.Type, ct);
            _columns[column.Name] = column with { Default = edit.Value };
        }
        catch (SqlException e)
        {
            throw new StorageException($"The default of column '{column.Name}' is not valid. {e.Reason}", e);
        }
    }

    private async Task<CheckConstraint> BindAsync(string name, string condition, CancellationToken ct)
    {
        var columns = _columns.Values.Select(column => new ColumnSchema(column.Name, column.Type)).ToList();
        try
        {
            var read = await StoredExpression.BindCheckAsync(condition, columns, ct);
            return new CheckConstraint(name, read, condition, await PortableCheck.WriteAsync(condition, columns, ct));
        }
        catch (SqlException e)
        {
            throw new StorageException(
                $"CHECK ({(condition.Length > 80 ? $"{condition[..80]}…" : condition)}) is not valid. {e.Reason}", e);
        }
    }

    // PostgreSQL's names, which migrations rely on.
    private string NewName(string? given, string suffix)
    {
        if (_constraints.All.Count() >= MaxConstraints)
            throw Error(ErrorCodes.LimitExceeded, $"A table can have {MaxConstraints} constraints. Join checks with AND.");
        if (given is not null && (given.Length is 0 or > MaxNameLength || given.Any(char.IsControl)))
            throw Error(ErrorCodes.Syntax, $"A constraint's name must have 1 to {MaxNameLength} characters and no control characters.");
        if (given is not null)
            return Has(given) ? throw Error(ErrorCodes.InvalidQuery, $"Dataset '{dataset}' already has a constraint '{given}'.") : given;
        var stem = $"{SchemaNames.WithoutPrefix(dataset)}_{suffix}";
        return Enumerable.Range(1, MaxConstraints).Select(number => stem + SqlText.Number(number)).Prepend(stem).First(name => !Has(name));
    }

    private bool Has(string constraint) => _constraints.All.Any(own => SqlNames.Same(own.Name, constraint));

    private ColumnDefinition Column(string name) => _columns.GetValueOrDefault(name)
        ?? throw Error(ErrorCodes.UnknownColumn, $"Dataset '{dataset}' has no column '{name}'.{NearestName.Hint(name, _columns.Keys)}");

    private ColumnDefinition Integer(string name) => Column(name) is { Type: "SMALLINT" or "INTEGER" or "BIGINT" } column ? column
        : throw Error(ErrorCodes.TypeMismatch, $"The identity column '{name}' must be SMALLINT, INTEGER or BIGINT.");

    private static StorageException Error(string code, string message) => new(message) { Code = code };
}
