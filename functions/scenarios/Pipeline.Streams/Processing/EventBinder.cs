using System.Data.Common;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Makes the events of a process function from a query's first columns. Those of uncommon types travel as JSON.</summary>
internal static class EventBinder
{
    private const string Timestamp = "TIMESTAMP";

    private static readonly Dictionary<string, string> s_getters = new()
    {
        ["BOOLEAN"] = nameof(DbDataReader.GetBoolean),
        ["INTEGER"] = nameof(DbDataReader.GetInt32),
        ["BIGINT"] = nameof(DbDataReader.GetInt64),
        ["FLOAT"] = nameof(DbDataReader.GetFloat),
        ["DOUBLE"] = nameof(DbDataReader.GetDouble),
        ["VARCHAR"] = nameof(DbDataReader.GetString),
    };

    /// <summary>The SQL of the column that carries a value.</summary>
    public static string ColumnSql(string value, string type) => type switch
    {
        _ when s_getters.ContainsKey(type) => value,
        Timestamp => $"CASE WHEN isinf({value}) THEN error('A DateTime cannot be infinite') ELSE epoch_us({value}) END",
        [.. var element, '[', ']'] => $"CAST(to_json(list_transform({value}, lambda item: {ForJson("item", element)})) AS VARCHAR)",
        _ => $"CAST(to_json({ForJson(value, type)}) AS VARCHAR)",
    };

    /// <summary>What reads an event whose properties have one such column each, in their order.</summary>
    /// <exception cref="ArgumentException">No constructor can be called with them.</exception>
    public static Func<DbDataReader, TEvent> Compile<TEvent>(IReadOnlyList<PropertyInfo> properties)
    {
        var row = Expression.Parameter(typeof(DbDataReader));
        var values = properties.Index().ToDictionary(
            one => one.Item.Name, one => Read(row, one.Index, one.Item.PropertyType), StringComparer.OrdinalIgnoreCase);
        var contract = new DefaultJsonTypeInfoResolver().GetTypeInfo(typeof(TEvent), ProcessJson.Options);
        var constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
        var parameters = constructor?.GetParameters().Select(parameter => parameter.Name!).ToList() ?? [];
        if ((constructor is null && !typeof(TEvent).IsValueType) || !parameters.TrueForAll(values.ContainsKey))
            throw new ArgumentException($"{typeof(TEvent).Name} needs one constructor, which takes only its properties. Make it a record.");

        var created = constructor is null ? Expression.New(typeof(TEvent))
            : Expression.New(constructor, parameters.Select(name => values[name]));
        var others = properties.ExceptBy(parameters, property => property.Name, StringComparer.OrdinalIgnoreCase);
        var value = Expression.MemberInit(created, others.Select(property => Expression.Bind(property, values[property.Name])));
        return Expression.Lambda<Func<DbDataReader, TEvent>>(value, row).Compile();
    }

    // In the forms that System.Text.Json reads without a loss.
    private static string ForJson(string value, string type) => type switch
    {
        _ when type.StartsWith(Timestamp, StringComparison.Ordinal) => $"strftime(CAST({value} AS TIMESTAMP), '%Y-%m-%dT%H:%M:%S.%fZ')",
        _ when type.StartsWith("DECIMAL", StringComparison.Ordinal) => $"CAST({value} AS VARCHAR)",
        _ => value,
    };

    private static ConditionalExpression Read(ParameterExpression row, int column, Type type)
    {
        var value = ClrTypes.SqlTypeOf(type)! switch
        {
            var plain when s_getters.TryGetValue(plain, out var getter) => Call(getter),
            Timestamp => Expression.Call(typeof(EventBinder), nameof(FromMicros), null, Call(nameof(DbDataReader.GetInt64))),
            _ => Expression.Call(typeof(EventBinder), nameof(FromJson), [type], Call(nameof(DbDataReader.GetString))),
        };
        return Expression.Condition(Call(nameof(DbDataReader.IsDBNull)), Expression.Default(type), Expression.Convert(value, type));

        MethodCallExpression Call(string method) => Expression.Call(row, method, null, Expression.Constant(column));
    }

    private static DateTime FromMicros(long micros) => DateTime.UnixEpoch.AddTicks(checked(micros * TimeSpan.TicksPerMicrosecond));

    private static T? FromJson<T>(string json) => JsonSerializer.Deserialize<T>(JsonRows.QuoteNonFinite(json), ProcessJson.Options);
}
