using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Plans and runs the functions that an app has registered.</summary>
internal sealed class FunctionRunner(IEnumerable<BatchFunction> functions, IServiceScopeFactory? scopes)
{
    public static FunctionRunner None { get; } = new([], null);

    /// <summary>The fields that a spec's function reads; null if it names none of the app.</summary>
    public IReadOnlyList<RecordField>? FieldsOf(ApplySpec spec) =>
        spec is FunctionSpec named && Find(named.Function) is { } function ? RecordMapper.ForReading(function.Input).Fields : null;

    /// <summary>Checks a function against the columns of its query; null if that adds errors.</summary>
    public PlannedFunction? Plan(FunctionSpec spec, IReadOnlyList<ColumnSchema> rows, List<SpecFault> errors)
    {
        try
        {
            var binding = new FunctionBinding(Get(spec.Function), spec.Distribution, rows);
            return new PlannedFunction(spec.Distribution, binding.Columns, spec.Function, spec.BatchSize);
        }
        catch (SpecException e)
        {
            errors.AddRange(e.Faults);
            return null;
        }
    }

    /// <summary>Applies a function to the rows of a task's query, and writes its results to a file. Returns their number.</summary>
    public async Task<long> WriteAsync(
        BatchPlan plan, PlannedFunction planned, DuckDbSession session, string sql, string path, CancellationToken ct)
    {
        var function = Get(planned.Name);
        var binding = new FunctionBinding(function, planned.Distribution, plan.ResultColumns);
        if (!binding.Columns.SequenceEqual(planned.Columns))
            throw new SpecException("/apply", $"The function {planned.Name} returns other columns than when the job was planned.");
        await using var scope = scopes!.CreateAsyncScope();
        return await session.StreamAsync(binding.Select(sql), (rows, stop) =>
        {
            var task = new FunctionTask(planned, binding, rows, scope.ServiceProvider, plan.Options.MemoryPerTask, stop);
            using var calls = function.Start(task);
            // It holds one row group.
            using var writer = DuckDbSession.Open();
            return writer.WriteChunks(calls, planned.Columns, plan.Stored(), path, plan.Compression);
        }, ct);
    }

    private BatchFunction? Find(string name) => functions.FirstOrDefault(function => SqlNames.Same(function.Name, name));

    private BatchFunction Get(string name) => Find(name)
        ?? throw new SpecException("/apply/function",
            $"The app has no function '{name}'.{NearestName.Hint(name, functions.Select(function => function.Name))} "
            + $"An app of your own registers one with {nameof(BatchServices.AddBatchFunction)}.");
}
