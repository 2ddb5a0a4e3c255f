using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Pipeline.Streams;

/// <summary>
/// Rejects the types of states that JSON would restore with other values than were stored. What only a value shows is left to
/// <see cref="StateValues"/>.
/// </summary>
internal static class StateTypes
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.DeclaredOnly;

    /// <exception cref="ArgumentException">A part of the type would be lost.</exception>
    public static void EnsureRestorable(Type type)
    {
        Check(type, []);
        // The initializers of properties are where most comparers come from.
        if (ProcessJson.ContractOf(type).CreateObject?.Invoke() is { } initial && StateValues.FindLoss(initial, type) is { } loss)
            throw new ArgumentException(loss);
    }

    private static void Check(Type type, HashSet<Type> seen)
    {
        Nesting.EnsureStack();
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!seen.Add(type)) return;
        if (type == typeof(object) || Lineage(type).Any(LosesOrder)) throw Unsupported(type);
        var contract = ProcessJson.ContractOf(type);
        if (contract.Kind == JsonTypeInfoKind.Object) CheckObject(contract, seen);
        else if (contract.Kind != JsonTypeInfoKind.None) CheckCollection(contract, seen);
    }

    private static void CheckCollection(JsonTypeInfo contract, HashSet<Type> seen)
    {
        Check(contract.ElementType!, seen);
        if (MembersOf(Lineage(contract.Type).Where(type => !StateValues.IsOfFramework(type))).FirstOrDefault() is { } lost)
        {
            throw new ArgumentException($"A checkpoint would lose {contract.Type.Name}.{lost}, because it stores only the items of a "
                + "collection. Use a class that has the collection as a property.");
        }

        try
        {
            JsonSerializer.Deserialize(contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", contract);
        }
        catch (NotSupportedException)
        {
            throw Unsupported(contract.Type);
        }
    }

    private static void CheckObject(JsonTypeInfo contract, HashSet<Type> seen)
    {
        var (type, derivedTypes) = (contract.Type, contract.PolymorphismOptions?.DerivedTypes ?? []);
        foreach (var derived in derivedTypes) Check(derived.DerivedType, seen);
        if (type.IsAbstract && derivedTypes.Count == 0)
            throw new ArgumentException($"A checkpoint cannot tell which {type.Name} it has stored. {StateValues.DeclareDerivedTypes}");
        if (type.IsAbstract) return;

        var restored = contract.Properties
            .Where(one => one.Get is not null && (one.Set is not null || one.AssociatedParameter is not null)).ToList();
        var names = restored.Select(StateValues.NameOf);
        if (MembersOf(Lineage(type)).Except(names, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } lost)
            throw new ArgumentException($"A checkpoint would lose {type.Name}.{lost}. Make it a public property with a setter or init.");
        if (!CanBeConstructed(contract))
            throw new ArgumentException($"{type.Name} needs a public constructor whose parameters, if any, are properties.");
        foreach (var property in restored)
        {
            Check(property.PropertyType, seen);
            if (property.ShouldSerialize is { } isWritten && InitialValue(contract, property) is var (owner, value)
                && isWritten(owner, value))
            {
                throw new ArgumentException($"A checkpoint would restore an omitted {type.Name}.{StateValues.NameOf(property)} as its "
                    + "initial value. Remove [JsonIgnore].");
            }
        }
    }

    private static bool CanBeConstructed(JsonTypeInfo contract) => contract.CreateObject is not null
        || (contract.ConstructorAttributeProvider is ConstructorInfo constructor
            && constructor.GetParameters().Length == contract.Properties.Count(property => property.AssociatedParameter is not null));

    // What a property gets if the JSON lacks it; null if that is the default of its type.
    private static (object Owner, object Value)? InitialValue(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        var owner = contract.CreateObject?.Invoke();
        var value = owner is null ? property.AssociatedParameter?.DefaultValue : property.Get!(owner);
        return value is null ? null : (owner ?? new object(), value);
    }

    // A stack comes back reversed, and a bag in any order.
    private static bool LosesOrder(Type type) => StateValues.IsOfFramework(type)
        && (type.Name.EndsWith("Stack`1", StringComparison.Ordinal) || type.Name.EndsWith("Bag`1", StringComparison.Ordinal));

    private static IEnumerable<Type> Lineage(Type type)
    {
        for (var next = type; next is not null; next = next.BaseType) yield return next;
    }

    private static IEnumerable<string> MembersOf(IEnumerable<Type> types) =>
        types.SelectMany(type => type.GetFields(OwnFields)).Select(field => field.Name.TrimStart('<', '_').Split('>')[0]);

    private static ArgumentException Unsupported(Type type) => new($"A state cannot have the type {type.Name}. Use a record or a List.");
}
