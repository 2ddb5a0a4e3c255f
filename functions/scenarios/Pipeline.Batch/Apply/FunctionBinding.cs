using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Binds a function's records to the columns of a query. It serves one task.</summary>
internal sealed class FunctionBinding
{
    private readonly ResultDistribution _groups;
    private readonly IReadOnlyList<ColumnSchema> _rows;
    private readonly List<int> _sources;

    /// <exception cref="SpecException">The query does not return what the function takes; all errors at once.</exception>
    public FunctionBinding(BatchFunction function, ResultDistribution groups, IReadOnlyList<ColumnSchema> rows)
    {
        (_groups, _rows) = (groups, rows);
        Input = RecordMapper.ForReading(function.Input);
        Output = RecordMapper.ForWriting(function.Output);
        var errors = Input.Fields.Select(FindError).OfType<string>().Select(error => new SpecFault("/query", error)).ToList();
        if (errors.Count > 0) throw new SpecException(errors);
        _sources = [.. Input.Fields.Select(field => SourcesOf(field)[0])];
        Keys = groups.KeysIn(rows).ConvertAll(key => rows[key]);
        AddedKeys = [.. Enumerable.Range(0, Keys.Count).Where(key => !Output.Fields.Any(field => field.Matches(Keys[key].Name)))];
        Columns = [.. AddedKeys.Select(key => Keys[key]), .. Output.Fields.Select(ColumnOf)];
    }

    public RecordMapping Input { get; }

    public RecordMapping Output { get; }

    public IReadOnlyList<ColumnSchema> Keys { get; }

    /// <summary>The positions of the <see cref="Keys"/> that the returned record lacks. They come first in the result.</summary>
    public int[] AddedKeys { get; }

    /// <summary>The columns of the result.</summary>
    public IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>Selects whether a row starts a group, its key as strings if it does, and then the fields of <see cref="Input"/>.</summary>
    public string Select(string sql)
    {
        var keys = _groups.KeysIn(_rows).Select(key => $"CASE WHEN is_first THEN CAST(c{key} AS VARCHAR) END");
        var fields = Input.Fields.Zip(_sources, (field, source) => $"CAST(c{source} AS {field.Codec.VectorType})");
        return $"SELECT is_first, {string.Join(", ", keys.Concat(fields))} FROM ({_groups.MarkGroups(sql, _rows)})";
    }

    // A key keeps its spelling.
    private ColumnSchema ColumnOf(RecordField field) =>
        new(Keys.FirstOrDefault(key => field.Matches(key.Name))?.Name ?? field.Name, field.Codec.ColumnType);

    private List<int> SourcesOf(RecordField field) => [.. Enumerable.Range(0, _rows.Count).Where(i => field.Matches(_rows[i].Name))];

    private string? FindError(RecordField field) => SourcesOf(field).ConvertAll(source => _rows[source]) switch
    {
        [] => $"The query returns no column '{field.Name}' for {field}.{NearestName.Hint(field.Name, _rows.Select(own => own.Name))}",
        [var column] when field.Codec.Accepts(DuckDbType.Parse(column.Type)) => null,
        [var column] => $"Column '{column.Name}' is {column.Type}, but {field} takes {field.Codec.ColumnType}. Cast it in the query.",
        _ => $"The query returns several columns for {field}. Rename all but one.",
    };
}
