using System.ComponentModel.DataAnnotations.Schema;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>Finds the columns of a .NET type by reflection.</summary>
internal sealed partial class RecordMapper
{
    private const int MaxDepth = 16;
    private const string Supported =
        "a number, bool, string, byte[], Guid, DateOnly, TimeOnly, DateTime, DateTimeOffset, TimeSpan, or an array, list or record";

    private readonly NullabilityInfoContext _nullability = new();
    private readonly ByteCounter _counter = new();
    private readonly bool _isRead;

    private RecordMapper(bool isRead) => _isRead = isRead;

    /// <summary>Maps the properties that can be set.</summary>
    /// <exception cref="NotSupportedException">SQL has no such types.</exception>
    public static RecordMapping ForReading(Type type) => new RecordMapper(isRead: true).Map(type, depth: 0);

    /// <summary>Maps all properties.</summary>
    /// <exception cref="NotSupportedException">SQL has no such types.</exception>
    public static RecordMapping ForWriting(Type type) => new RecordMapper(isRead: false).Map(type, depth: 0);

    private static bool IsRecord(Type type) => type is { IsEnum: false, IsAbstract: false } && ClrTypes.ElementOf(type) is null
        && type.Namespace?.Split('.')[0] != nameof(System);

    private static ConstructorInfo? ConstructorOf(Type type, List<PropertyInfo> properties)
    {
        var constructor = type.GetConstructors()
            .Where(one => one.GetParameters().All(parameter => properties.Exists(property => Sets(parameter, property))))
            .MaxBy(one => one.GetParameters().Length);
        return constructor is not null || type.IsValueType ? constructor
            : throw new NotSupportedException($"{type.Name} needs a public constructor whose parameters are among its properties.");
    }

    // A computed property needs no column, but an auto-property that nothing sets would keep its default for every row.
    private static bool IsFilled(PropertyInfo property, ParameterInfo[] parameters)
    {
        if (property.CanWrite || parameters.Any(parameter => Sets(parameter, property))) return true;
        if (!property.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute))) return false;
        throw new NotSupportedException(
            $"{property.ReflectedType!.Name}.{property.Name} cannot be set. Give it an init accessor, or mark it [NotMapped].");
    }

    private static bool Sets(ParameterInfo parameter, PropertyInfo property) =>
        SqlNames.Same(parameter.Name!, property.Name) && parameter.ParameterType == property.PropertyType;

    private static VectorCodec Instantiate(Type generic, Type[] types, params object[] arguments) =>
        (VectorCodec)Activator.CreateInstance(generic.MakeGenericType(types), arguments)!;

    private static string DecimalTypeOf(PropertyInfo property)
    {
        var declared = property.GetCustomAttribute<ColumnAttribute>()?.TypeName ?? ClrTypes.SqlTypeOf(typeof(decimal))!;
        var type = declared.ToUpperInvariant().Replace(" ", "", StringComparison.Ordinal);
        return DecimalType().IsMatch(type) ? type
            : throw new NotSupportedException($"The TypeName of {property.Name} must be of the form DECIMAL(12,2).");
    }

    [GeneratedRegex(@"^DECIMAL\(\d\d?,\d\d?\)\z")]
    private static partial Regex DecimalType();

    private RecordMapping Map(Type type, int depth)
    {
        if (!IsRecord(type) || type.GetFields(BindingFlags.Public | BindingFlags.Instance).Length > 0)
            throw new NotSupportedException($"{type.Name} must be a record or a class with a property, not a field, for each column.");
        var properties = type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.CanRead && property.GetIndexParameters().Length == 0)
            .Where(property => !property.IsDefined(typeof(NotMappedAttribute))).ToList();
        var constructor = _isRead ? ConstructorOf(type, properties) : null;
        var parameters = constructor?.GetParameters() ?? [];
        var fields = properties.Where(property => !_isRead || IsFilled(property, parameters))
            .Select(property => new RecordField(
                property.GetCustomAttribute<ColumnAttribute>()?.Name ?? ClrTypes.NameOf(property), property,
                CodecOf(property, _nullability.Create(property), depth)))
            .ToList();
        if (fields.Count == 0 || fields.DistinctBy(field => field.Name, StringComparer.OrdinalIgnoreCase).Count() < fields.Count)
            throw new NotSupportedException($"{type.Name} needs at least one public property, and a different column for each.");
        return new RecordMapping(fields, constructor, _counter);
    }

    private VectorCodec CodecOf(PropertyInfo property, NullabilityInfo value, int depth)
    {
        Nesting.EnsureStack();
        if (depth > MaxDepth) throw new NotSupportedException($"{property.Name} contains itself, or has over {MaxDepth} levels.");
        if (Nullable.GetUnderlyingType(value.Type) is { } underlying)
            return Instantiate(typeof(NullableCodec<>), [underlying], CodecOfValue(property, underlying, value, depth));
        var codec = CodecOfValue(property, value.Type, value, depth);
        if (value.Type.IsValueType || value.ReadState == NullabilityState.NotNull)
            codec.RequiredBy = $"{property.ReflectedType!.Name}.{property.Name}";
        return codec;
    }

    private VectorCodec CodecOfValue(PropertyInfo property, Type type, NullabilityInfo value, int depth)
    {
        if (FixedWidthCodecs.Create(type) is { } fixedWidth) return fixedWidth;
        if (type == typeof(string)) return new StringCodec(_counter);
        if (type == typeof(byte[])) return new BlobCodec(_counter);
        if (type == typeof(decimal)) return new DecimalCodec(DecimalTypeOf(property));
        if (IsRecord(type)) return Instantiate(typeof(StructCodec<>), [type], Map(type, depth + 1));
        if (ClrTypes.ElementOf(type) is not { } element || !(type.IsArray || type.IsAssignableFrom(ClrTypes.AsRead(type))))
            throw new NotSupportedException($"{property.ReflectedType!.Name}.{property.Name} has type {type.Name}. Use {Supported}.");
        var items = CodecOf(property, value.ElementType ?? value.GenericTypeArguments[0], depth + 1);
        return Instantiate(typeof(ListCodec<,>), [type, element], items, _counter);
    }
}
