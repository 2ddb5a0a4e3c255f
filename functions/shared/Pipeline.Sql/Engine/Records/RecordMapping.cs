using System.Linq.Expressions;
using System.Reflection;

namespace Pipeline.Sql;

/// <summary>A property of a record, with the name of its column.</summary>
internal sealed record RecordField(string Name, PropertyInfo Property, VectorCodec Codec)
{
    /// <summary>Whether a column has its name, apart from case and underscores.</summary>
    public bool Matches(string column) => SqlNames.Same(WithoutUnderscores(column), WithoutUnderscores(Name));

    public override string ToString() => $"{Property.ReflectedType!.Name}.{Property.Name}";

    private static string WithoutUnderscores(string name) => name.Replace("_", "", StringComparison.Ordinal);
}

/// <summary>Maps a record to the vectors that its fields' codecs are bound to. It serves one thread.</summary>
/// <param name="Fields">Its properties.</param>
/// <param name="Constructor">Takes some of them by name; null for a struct's default, and for a record that is only written.</param>
/// <param name="Counter">That of the codecs.</param>
internal sealed record RecordMapping(IReadOnlyList<RecordField> Fields, ConstructorInfo? Constructor, ByteCounter Counter)
{
    /// <summary>Compiles a function that creates the record of a row.</summary>
    public Func<int, T> CompileReader<T>()
    {
        var row = Expression.Parameter(typeof(int));
        var arguments = (Constructor?.GetParameters() ?? [])
            .Select(parameter => Fields.First(field => SqlNames.Same(field.Property.Name, parameter.Name!))).ToList();
        var created = Constructor is null ? Expression.New(typeof(T)) : Expression.New(Constructor, arguments.Select(Read));
        var record = Expression.MemberInit(created, Fields.Except(arguments).Select(field => Expression.Bind(field.Property, Read(field))));
        var count = Expression.AddAssign(
            Expression.Property(Expression.Constant(Counter), nameof(Counter.Bytes)),
            Expression.Constant(ByteCounter.ObjectOverhead + ((long)sizeof(long) * Fields.Count)));
        return Expression.Lambda<Func<int, T>>(Expression.Block(count, record), row).Compile();

        Expression Read(RecordField field) => Expression.Call(Expression.Constant(field.Codec), nameof(VectorCodec<>.Read), null, row);
    }

    /// <summary>Compiles a function that writes a record to a row.</summary>
    public Action<int, T> CompileWriter<T>()
    {
        var (row, record) = (Expression.Parameter(typeof(int)), Expression.Parameter(typeof(T)));
        var writes = Fields.Select(field => Expression.Call(
            Expression.Constant(field.Codec), nameof(VectorCodec<>.Write), null, row, Expression.Property(record, field.Property)));
        return Expression.Lambda<Action<int, T>>(Expression.Block(writes), row, record).Compile();
    }
}
