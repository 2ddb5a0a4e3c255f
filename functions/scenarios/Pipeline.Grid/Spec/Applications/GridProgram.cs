using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications;

/// <summary>
/// The short way to an application of one's own: derive from it, and register the class as an <see cref="IGridApplication"/> in the app and in the program
/// that volunteers install. A unit that is interrupted begins anew; for checkpoints, implement <see cref="IGridApplication"/>.
/// </summary>
/// <typeparam name="TUnit">What a volunteer gets: a record that JSON can hold.</typeparam>
/// <typeparam name="TRow">A row of the result: a record of texts, whole numbers, numbers and truth values.</typeparam>
public abstract class GridProgram<TUnit, TRow> : IGridApplication
    where TUnit : class
    where TRow : class
{
    private static readonly PropertyInfo[] s_properties = typeof(TRow).GetProperties(BindingFlags.Public | BindingFlags.Instance);

    private readonly List<ResultField> _fields = [.. s_properties.Select(property => new ResultField(JsonNamingPolicy.CamelCase.ConvertName(property.Name), TypeOf(property)))];

    /// <inheritdoc/>
    public abstract string Name { get; }

    /// <inheritdoc/>
    public abstract int Version { get; }

    /// <inheritdoc/>
    public virtual SpecTable Parameters { get; } = new();

    /// <inheritdoc/>
    public virtual IResultValidator Validator { get; } = new ExactValidator();

    /// <summary>Divides the work, on the server. The same parameters give the same units in the same order.</summary>
    /// <param name="parameters">The spec's parameters, read by the fields of <see cref="Parameters"/>; its <see cref="SpecReader.Fault(string, string)"/> refuses one.</param>
    protected abstract IEnumerable<TUnit> Split(SpecReader parameters);

    /// <summary>Computes a unit, on a volunteer's machine. It can be paused at each row: yield one at least every second.</summary>
    protected abstract IEnumerable<TRow> Compute(TUnit unit);

    /// <summary>About how many operations a unit takes, for deadlines.</summary>
    protected virtual double Flops(TUnit unit) => 1e10;

    /// <inheritdoc/>
    public virtual void Check(GridSource source, ICollection<SpecFault> faults)
    {
        var found = new List<SpecFault>();
        var parameters = ParameterReader.Open(source, found);
        // It may read them only when it is asked for the first one.
        _ = Split(parameters).Any();
        parameters.End();
        foreach (var fault in found)
            faults.Add(fault);
    }

    /// <inheritdoc/>
    public virtual async IAsyncEnumerable<UnitDraft> SplitAsync(GridSource source, IObjectStore store, [EnumeratorCancellation] CancellationToken ct)
    {
        await Task.CompletedTask;
        var number = 0;
        foreach (var unit in Split(ParameterReader.Open(source, [])))
        {
            ct.ThrowIfCancellationRequested();
            yield return new UnitDraft(string.Create(CultureInfo.InvariantCulture, $"u{number++:D6}"), UnitJson.Write(unit), [], Flops(unit), 256 << 20, 1 << 20);
        }
    }

    /// <inheritdoc/>
    public IGridComputation Open(UnitPayload payload, ReadOnlyMemory<byte> checkpoint)
    {
        ArgumentNullException.ThrowIfNull(payload);
        return new Computation(Compute(UnitJson.Read<TUnit>(payload.Input.Span, "work unit")), _fields);
    }

    /// <inheritdoc/>
    public ResultTable Read(ReadOnlyMemory<byte> result) => RowText.Read(_fields, result.Span);

    private static Type TypeOf(PropertyInfo property) => (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) switch
    {
        var type when type == typeof(string) || type == typeof(long) || type == typeof(double) || type == typeof(bool) => type,
        var type when type == typeof(int) => typeof(long),
        var type => throw new InvalidOperationException($"{typeof(TRow).Name}.{property.Name} is a {type.Name}; results support strings, integers, floats and booleans."),
    };

    private sealed class Computation : IGridComputation
    {
        private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(200);

        private readonly IEnumerator<TRow> _rows;
        private readonly MemoryStream _result = new();

        public Computation(IEnumerable<TRow> rows, IReadOnlyList<ResultField> fields)
        {
            _rows = rows.GetEnumerator();
            _result.Write(RowText.Header(fields));
        }

        public double FractionDone { get; private set; }

        public bool Step(CancellationToken ct)
        {
            for (var began = TimeProvider.System.GetTimestamp(); !ct.IsCancellationRequested && TimeProvider.System.GetElapsedTime(began) < s_step;)
            {
                if (!_rows.MoveNext())
                {
                    FractionDone = 1;
                    return true;
                }
                _result.Write(RowText.Line(s_properties.Select(property => property.GetValue(_rows.Current))));
            }
            return false;
        }

        public ReadOnlyMemory<byte> Checkpoint() => default;

        public ReadOnlyMemory<byte> Result() => FractionDone == 1 ? _result.ToArray() : throw new InvalidOperationException("The computation has not finished.");

        public void Dispose() => _rows.Dispose();
    }
}
