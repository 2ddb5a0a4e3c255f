namespace Pipeline.Sql;

/// <summary>The table that a statement writes to.</summary>
/// <param name="Schema">Its columns, under the name by which the lowered query reads it with <see cref="MetadataColumns.RowId"/>.</param>
/// <param name="Defaults">The defaults of the columns that have one.</param>
/// <param name="Pseudonymised">The columns that hold pseudonyms.</param>
internal sealed record StatementTarget(
    TableSchema Schema, IReadOnlyDictionary<string, string> Defaults, IReadOnlyCollection<string> Pseudonymised)
{
    /// <summary>The types of the columns that have one.</summary>
    public IReadOnlyDictionary<string, PostgresType>? PostgresTypes { get; init; }

    /// <summary>The column that a statement names.</summary>
    /// <exception cref="SqlException">There is none.</exception>
    public ColumnSchema Column(string name) => Schema.Columns.FirstOrDefault(column => SqlNames.Same(column.Name, name))
        ?? throw new SqlException(SqlErrorKind.Binding,
            $"The target table has no column '{name}'.{NearestName.Hint(name, Schema.Columns.Select(column => column.Name))}")
        {
            Code = ErrorCodes.UnknownColumn,
        };

    /// <summary>Pairs values with their columns: the named ones, or else all of the table's in order.</summary>
    /// <exception cref="SqlException">A column is unknown or named twice, or the numbers differ.</exception>
    public Dictionary<string, string> Assign(IReadOnlyList<(string? Column, string Value)> values)
    {
        if (values is [(null, _), ..] && values.Count != Schema.Columns.Count)
        {
            throw new SqlException(SqlErrorKind.Binding, $"The target table has {Schema.Columns.Count} columns, but {values.Count} values "
                + "are inserted. List the columns after the table's name, or write INSERT INTO … BY NAME.");
        }

        var assigned = new Dictionary<string, string>();
        foreach (var (index, (name, value)) in values.Index())
        {
            var column = name is null ? Schema.Columns[index] : Column(name);
            if (!assigned.TryAdd(column.Name, value))
                throw new SqlException(SqlErrorKind.Binding, $"The column '{column.Name}' is assigned twice.");
        }

        return assigned;
    }

    /// <summary>A value as it is written to a column.</summary>
    /// <param name="value">An expression; null writes the column's default.</param>
    /// <param name="type">Its type; null if that is the column's.</param>
    /// <param name="column">The column.</param>
    public string Cast(string? value, string? type, ColumnSchema column)
    {
        var cast = LosslessCast.Of(value ?? DefaultOf(column), type ?? column.Type, column);
        var isPseudonym = Pseudonymised.Contains(column.Name, StringComparer.OrdinalIgnoreCase);
        return !isPseudonym && PostgresTypes?.GetValueOrDefault(column.Name) is { } declared ? declared.Fit(cast, column) : cast;
    }

    /// <summary>The SQL of a column's default.</summary>
    /// <exception cref="SqlException">It is an identity column, and no numbers were drawn for it.</exception>
    public string DefaultOf(ColumnSchema column)
    {
        if (!Defaults.TryGetValue(column.Name, out var value)) return "NULL";
        return IdentityColumn.Is(value)
            ? throw new SqlException(SqlErrorKind.Binding, IdentityColumn.OnlyForInsert(column.Name)) { Code = ErrorCodes.NotSupported }
            : StoredExpression.AsType(value, column.Type);
    }
}
