using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Pipeline.Streams;

/// <summary>Rejects the types of states that JSON would restore with other values than were stored.</summary>
internal static class StateTypes
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;

    /// <exception cref="ArgumentException">A part of the type would be lost.</exception>
    public static void EnsureRestorable(Type type) => Check(type, []);

    private static void Check(Type type, HashSet<Type> seen)
    {
        Nesting.EnsureStack();
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!seen.Add(type)) return;
        // A stack comes back reversed.
        if (type == typeof(object) || type.Name.EndsWith("Stack`1", StringComparison.Ordinal))
            throw new ArgumentException($"A state cannot have the type {type.Name}. Use a record or a List.");
        var contract = new DefaultJsonTypeInfoResolver().GetTypeInfo(type, ProcessJson.Options);
        if (contract.ElementType is { } element) Check(element, seen);
        if (contract.Kind != JsonTypeInfoKind.Object) return;

        var restored = contract.Properties
            .Where(one => one.Get is not null && (one.Set is not null || one.AssociatedParameter is not null))
            .ToDictionary(property => ((MemberInfo)property.AttributeProvider!).Name, StringComparer.OrdinalIgnoreCase);
        var members = type.GetFields(OwnFields).Select(field => field.Name.TrimStart('<', '_').Split('>')[0]);
        if (members.FirstOrDefault(member => !restored.ContainsKey(member)) is { } lost)
            throw new ArgumentException($"A checkpoint would lose {type.Name}.{lost}. Make it a public property with a setter or init.");
        foreach (var property in restored.Values) Check(property.PropertyType, seen);
    }
}
