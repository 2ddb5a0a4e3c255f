using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Sql.Postgres;

/// <summary>Builds SQL with DuckDB's lambdas, which are its only way to name a value within an expression.</summary>
internal static class Lambdas
{
    private const int MaxRepeatedLength = 300;

    private static readonly SearchValues<string> s_volatile = SearchValues.Create(["random()", "uuid()"], StringComparison.Ordinal);

    /// <inheritdoc cref="Let(IReadOnlyList{Value}, Func{IReadOnlyList{Value}, string})"/>
    public static string Let(Value value, Func<Value, string> body) => Let([value], names => body(names[0]));

    /// <inheritdoc cref="Let(IReadOnlyList{Value}, Func{IReadOnlyList{Value}, string})"/>
    public static string Let(Value first, Value second, Func<Value, Value, string> body) =>
        Let([first, second], names => body(names[0], names[1]));

    /// <summary>
    /// SQL that uses values more than once. Short ones are repeated. Others are evaluated once, so that nested calls do not grow
    /// exponentially, and <c>random()</c> has one value.
    /// </summary>
    public static string Let(IReadOnlyList<Value> values, Func<IReadOnlyList<Value>, string> body) =>
        values.All(CanRepeat) ? body(values) : Bind(values, body);

    /// <summary>Evaluates values once, outside the body: within a lambda, DuckDB allows no subquery.</summary>
    public static string Bind(IReadOnlyList<Value> values, Func<IReadOnlyList<Value>, string> body)
    {
        var fields = string.Join(", ", values.Index().Where(value => !value.Item.IsConstant).Select(v => $"v{v.Index} := {v.Item}"));
        if (fields.Length == 0) return body(values);
        var name = NameFor(fields);
        var names = values.Select((value, i) => value.IsConstant ? value : new Value($"struct_extract({name}, 'v{i}')", value.Type));
        return $"list_extract(list_transform([struct_pack({fields})], lambda {name}: {body([.. names])}), 1)";
    }

    /// <summary>An array with each element replaced.</summary>
    public static Value Map(Value array, Func<Value, Value> replace)
    {
        var element = ElementOf(array);
        var replaced = replace(element);
        return new Value($"list_transform({array}, lambda {element}: {replaced})", SqlType.ArrayOf(replaced.Type));
    }

    /// <summary>The elements of an array for which a condition holds.</summary>
    public static string Filter(Value array, Func<Value, string> condition)
    {
        var element = ElementOf(array);
        return $"list_filter({array}, lambda {element}: {condition(element)})";
    }

    public static bool IsVolatile(Value value) => !value.IsConstant && value.Sql.AsSpan().ContainsAny(s_volatile);

    public static bool CanRepeat(Value value) => value.IsConstant || (value.Sql.Length <= MaxRepeatedLength && !IsVolatile(value));

    private static Value ElementOf(Value array) => new(NameFor(array.Sql), array.Type.Element ?? SqlType.Unresolved);

    // Nested lambdas need different names, and equal expressions equal ones, or GROUP BY would not match them.
    private static string NameFor(string sql) => $"x{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(sql)), 0, 4)}";
}
