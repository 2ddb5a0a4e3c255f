using System.Collections;
using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using DuckDB.NET.Data;
using DuckDB.NET.Data.DataChunk.Reader;
using DuckDB.NET.Data.DataChunk.Writer;

namespace Pipeline.Sql;

/// <summary>
/// A C# function as DuckDB calls it. DuckDB's table functions cannot take a row's values, so a table function is a scalar one that returns
/// a list, and a table macro that unnests it.
/// </summary>
internal sealed partial class UserFunction
{
    private const int MaxRows = 10_000_000;
    private const int MaxShownCharacters = 200;

    private readonly Type[] _parameters;
    private readonly Type _written;
    private readonly string? _jsonType;
    private readonly bool _hasRecords;
    private readonly Action<IReadOnlyList<IDuckDBDataReader>, IDuckDBDataWriter, ulong> _callRow;

    public UserFunction(string name, Delegate function, bool isTable)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(function);
        (Name, Method, IsTable) = (name, function.Method, isTable);
        if (!ValidName().IsMatch(name))
            throw Invalid("needs a name that starts with a letter and has only letters, digits and underscores");
        var signature = function.GetType().GetMethod(nameof(Action.Invoke))!;
        _parameters = [.. signature.GetParameters().Select(parameter => parameter.ParameterType)];
        if (_parameters.Length is < 1 or > 4) throw Invalid("must have one to four parameters");
        if (Array.Find(_parameters, type => ClrTypes.SqlTypeOf(type) is null) is { } unknown)
            throw Invalid($"has a parameter of type {unknown.Name}. Use {ClrTypes.Supported}");
        var element = ClrTypes.ElementOf(signature.ReturnType);
        if (isTable && element is null) throw Invalid("is a table function, so it must return a sequence");
        var value = element ?? signature.ReturnType;
        _hasRecords = ClrTypes.SqlTypeOf(value) is null;
        _jsonType = !_hasRecords ? null : (ClrTypes.StructOf(value) ?? throw Invalid(
            $"returns {value.Name}. Return {ClrTypes.Supported}, a record of these, or a sequence")) + (element is null ? "" : "[]");
        _written = _hasRecords ? typeof(string) : element is null ? value : typeof(List<>).MakeGenericType(element);
        _callRow = Compile(function, element);
    }

    public string Name { get; }

    public MethodInfo Method { get; }

    public bool IsTable { get; }

    /// <summary>
    /// An error without the input and the exception's message, which may quote it; null if the error is not of a function.
    /// </summary>
    public static string? WithoutValues(string error) =>
        Failure().Match(error) is { Success: true } match ? $"{match.Groups[1].Value}. Its input is not shown, because it has a policy."
            : null;

    /// <summary>Makes the function known to a session.</summary>
    public void Define(DuckDbSession session)
    {
        var native = _jsonType is null ? Name : $"{SplitNames.Prefix}{Name}";
        var register = typeof(DuckDBConnection).GetMethods().Single(method => method.Name == nameof(DuckDBConnection.RegisterScalarFunction)
            && method.GetGenericArguments().Length == _parameters.Length + 1);
        object[] arguments = [native, (Action<IReadOnlyList<IDuckDBDataReader>, IDuckDBDataWriter, ulong>)Call,
            new ScalarFunctionOptions { HandlesNulls = true }, false];
        register.MakeGenericMethod([.. _parameters.Select(ClrTypes.AsRead), _written])
            .Invoke(session.Connection, BindingFlags.DoNotWrapExceptions, null, arguments[..register.GetParameters().Length], null);
        var list = string.Join(", ", _parameters.Select((_, i) => $"p{i}"));
        var call = $"{SqlText.Name(Name)}({list})";
        if (_jsonType is not null) session.Execute($"CREATE MACRO {call} AS CAST(CAST({native}({list}) AS JSON) AS {_jsonType})");
        if (IsTable)
            session.Execute($"CREATE MACRO {call} AS TABLE SELECT unnest({call}{(_hasRecords ? ", max_depth := 2)" : ") AS value")}");
    }

    private void Call(IReadOnlyList<IDuckDBDataReader> columns, IDuckDBDataWriter result, ulong rows)
    {
        var row = 0UL;
        try
        {
            for (; row < rows; row++) _callRow(columns, result, row);
        }
        catch (Exception e)
        {
            var input = string.Join(", ", columns.Select(column => column.IsValid(row) ? Show(column.GetValue(row)) : "NULL"));
            throw new InvalidOperationException($"The function {Name} threw {e.GetType().Name} for the input ({input}): {e.Message}");
        }
    }

    private Action<IReadOnlyList<IDuckDBDataReader>, IDuckDBDataWriter, ulong> Compile(Delegate function, Type? element)
    {
        var (columns, result, row) = (Expression.Parameter(typeof(IReadOnlyList<IDuckDBDataReader>)),
            Expression.Parameter(typeof(IDuckDBDataWriter)), Expression.Parameter(typeof(ulong)));
        var (nullability, declared) = (new NullabilityInfoContext(), Method.GetParameters()[^_parameters.Length..]);
        var (arguments, isSkipped) = (new List<Expression>(), (Expression)Expression.Constant(false));
        foreach (var (index, type) in _parameters.Index())
        {
            var column = Expression.Property(columns, "Item", Expression.Constant(index));
            var isNull = Expression.Not(Expression.Call(column, nameof(IDuckDBDataReader.IsValid), null, row));
            Expression value = Expression.Call(column, nameof(IDuckDBDataReader.GetValue), [ClrTypes.AsRead(type)], row);
            value = type.IsArray ? Expression.Call(value, nameof(List<>.ToArray), null) : Expression.Convert(value, type);
            var takesNull = nullability.Create(declared[index]).WriteState == NullabilityState.Nullable;
            arguments.Add(takesNull ? Expression.Condition(isNull, Expression.Default(type), value) : value);
            if (!takesNull) isSkipped = Expression.OrElse(isSkipped, isNull);
        }

        Expression returned = Expression.Invoke(Expression.Constant(function), arguments);
        if (element is not null) returned = Expression.Call(typeof(UserFunction), nameof(ToList), [element], returned);
        if (_hasRecords) returned = Expression.Call(typeof(ClrTypes), nameof(ClrTypes.ToJson), [returned.Type], returned);
        var body = Expression.IfThenElse(isSkipped, Expression.Call(result, nameof(IDuckDBDataWriter.WriteNull), null, row),
            Expression.Call(result, nameof(IDuckDBDataWriter.WriteValue), [_written], returned, row));
        return Expression.Lambda<Action<IReadOnlyList<IDuckDBDataReader>, IDuckDBDataWriter, ulong>>(body, columns, result, row).Compile();
    }

    private static List<T>? ToList<T>(IEnumerable<T>? items) => items?.Take(MaxRows + 1).ToList() is var list && list?.Count > MaxRows
        ? throw new InvalidOperationException($"It returned more than {MaxRows:N0} values for one row.") : list;

    private static string Show(object value)
    {
        var text = value switch
        {
            string plain => SqlText.Literal(plain),
            IEnumerable items =>
                $"[{string.Join(", ", items.Cast<object?>().Take(10).Select(item => item is null ? "NULL" : Show(item)))}]",
            DateTime or DateOnly or DateTimeOffset or TimeOnly => SqlText.Literal(JsonSerializer.Serialize(value).Trim('"')),
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
        return text.Length > MaxShownCharacters ? $"{text[..MaxShownCharacters]}…" : text;
    }

    private ArgumentException Invalid(string reason) => new($"The SQL function '{Name}' {reason}.");

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9_]{0,99}\z")]
    private static partial Regex ValidName();

    [GeneratedRegex(@"(The function \w+ threw [\w`]+) for the input \(")]
    private static partial Regex Failure();
}
