using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Pipeline.Streams;

/// <summary>
/// Finds what JSON would change in a state whose type has passed <see cref="StateTypes"/>: an object of a derived type, a comparer, an
/// object in two places, or half a character.
/// </summary>
internal sealed class StateValues
{
    /// <summary>How a state can have several types in one place.</summary>
    public const string DeclareDerivedTypes = "Declare each derived type on it, as in [JsonDerivedType(typeof(Armed), \"armed\")].";

    private static readonly ConcurrentDictionary<(Type Declared, Type Actual), Shape> s_shapes = new();

    private HashSet<object>? _seen;

    /// <summary>What a checkpoint would lose of a state, and what to do; null for nothing.</summary>
    public static string? FindLoss(object? state, Type declared) => new StateValues().Visit(state, declared, declared.Name);

    public static bool IsOfFramework(Type type) => !type.IsArray && type.Namespace?.Split('.')[0] == nameof(System);

    /// <summary>The name of a property in C#.</summary>
    public static string NameOf(JsonPropertyInfo property) => ((MemberInfo)property.AttributeProvider!).Name;

    private static bool NeedsVisit(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type == typeof(string) || type == typeof(char) || ProcessJson.ContractOf(type).Kind != JsonTypeInfoKind.None;
    }

    private static string? FindBrokenCharacter(ReadOnlySpan<char> text, string place)
    {
        while (text.IndexOfAnyInRange('\uD800', '\uDFFF') is var at and >= 0)
        {
            if (Rune.DecodeFromUtf16(text[at..], out _, out var length) != OperationStatus.Done)
                return $"A checkpoint would replace half of a surrogate pair in {place}. Cut strings only between characters.";
            text = text[(at + length)..];
        }

        return null;
    }

    private static bool IsDefault(object comparer, Type comparerType)
    {
        var compared = comparerType.GenericTypeArguments;
        var isOrder = comparerType.GetGenericTypeDefinition() == typeof(IComparer<>);
        return (!isOrder && ReferenceEquals(comparer, StringComparer.Ordinal)) || comparer.Equals(
            (isOrder ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(compared).GetProperty("Default")!.GetValue(null));
    }

    private string? Visit(object? value, Type declared, string place)
    {
        if (value is null) return null;
        if (value is string or char) return FindBrokenCharacter(value.ToString(), place);
        Nesting.EnsureStack();
        var shape = s_shapes.GetOrAdd((declared, value.GetType()), static types => new Shape(types.Declared, types.Actual));
        if (!shape.KeepsType)
        {
            var advice = shape.Contract.Kind == JsonTypeInfoKind.Object ? DeclareDerivedTypes : "Declare the collection's own type.";
            return $"A checkpoint would restore the {value.GetType().Name} in {place} as its declared type {declared.Name}. {advice}";
        }

        if (shape.HasIdentity && value is not Array { Length: 0 } && !(_seen ??= new(ReferenceEqualityComparer.Instance)).Add(value))
        {
            return $"The {value.GetType().Name} in {place} is also in another place, and a checkpoint would restore two copies. "
                + "Keep it in one place and refer to it by a key, or make it a record without setters.";
        }

        if (shape.HasOwnComparer(value))
        {
            return $"A checkpoint would lose the comparer of {place}. Use the default comparer: negate or normalize the keys, or read "
                + "the collection in reverse.";
        }

        foreach (var (property, name) in shape.Properties)
        {
            if (Visit(property.Get!(value), property.PropertyType, name) is { } loss) return loss;
        }

        if (value is not IDictionary dictionary) return VisitAll(value as IEnumerable, shape.ItemType, place);
        return VisitAll(dictionary.Keys, shape.KeyType, place) ?? VisitAll(dictionary.Values, shape.ItemType, place);
    }

    private string? VisitAll(IEnumerable? items, Type? declared, string place)
    {
        if (items is null || declared is null) return null;
        foreach (var item in items)
        {
            if (Visit(item, declared, place) is { } loss) return loss;
        }

        return null;
    }

    /// <summary>What must be checked of the values of one type in places of a declared type.</summary>
    private sealed class Shape
    {
        private readonly List<PropertyInfo> _comparers = [];
        private readonly ConditionalWeakTable<object, object> _defaultComparers = [];

        public Shape(Type declared, Type actual)
        {
            declared = Nullable.GetUnderlyingType(declared) ?? declared;
            Contract = ProcessJson.ContractOf(declared);
            if (Contract.Kind == JsonTypeInfoKind.Object)
            {
                KeepsType = actual == declared || Contract.PolymorphismOptions?.DerivedTypes
                    .Any(derived => derived.DerivedType == actual && derived.TypeDiscriminator is not null) == true;
                var stored = ProcessJson.ContractOf(actual).Properties
                    .Where(one => one.Get is not null && (one.Set is not null || one.AssociatedParameter is not null)).ToList();
                Properties = [.. stored.Where(one => NeedsVisit(one.PropertyType)).Select(one => (one, $"{actual.Name}.{NameOf(one)}"))];
                var comparesValues = actual.GetMethod(nameof(Equals), [typeof(object)])!.DeclaringType != typeof(object);
                HasIdentity = !actual.IsValueType && (!comparesValues || stored.Exists(CanChange));
            }
            else if (Contract.Kind != JsonTypeInfoKind.None)
            {
                KeepsType = actual == declared || (declared.IsInterface && BehavesAsRestored(actual));
                HasIdentity = !declared.Name.Contains("Immutable", StringComparison.Ordinal)
                    && !declared.Name.StartsWith("IReadOnly", StringComparison.Ordinal) && declared.Name != typeof(IEnumerable<>).Name;
                (KeyType, ItemType) = (IfVisited(Contract.KeyType), IfVisited(Contract.ElementType));
                _comparers.AddRange(actual.GetProperties().Where(property => property.PropertyType.IsGenericType
                    && property.PropertyType.GetGenericTypeDefinition() is var kind
                    && (kind == typeof(IComparer<>) || kind == typeof(IEqualityComparer<>))));
            }
        }

        public JsonTypeInfo Contract { get; }

        public bool KeepsType { get; } = true;

        /// <summary>Whether a program could tell two copies from one object.</summary>
        public bool HasIdentity { get; }

        public List<(JsonPropertyInfo Property, string Name)> Properties { get; } = [];

        /// <summary>The declared type of a dictionary's keys; null if there are none to check.</summary>
        public Type? KeyType { get; }

        /// <summary>The declared type of a collection's items; null if there are none to check.</summary>
        public Type? ItemType { get; }

        public bool HasOwnComparer(object collection)
        {
            foreach (var property in _comparers)
            {
                if (property.GetValue(collection) is not { } comparer || _defaultComparers.TryGetValue(comparer, out _)) continue;
                if (!IsDefault(comparer, property.PropertyType)) return true;
                _defaultComparers.TryAdd(comparer, property);
            }

            return false;
        }

        private static Type? IfVisited(Type? type) => type is not null && NeedsVisit(type) ? type : null;

        private static bool CanChange(JsonPropertyInfo property) => property.AttributeProvider switch
        {
            PropertyInfo { SetMethod: { } setter } => !setter.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)),
            FieldInfo field => !field.IsInitOnly,
            _ => false,
        };

        // An interface comes back as its most common implementation. Other plain lists have the same items in the same order.
        private bool BehavesAsRestored(Type actual)
        {
            var empty = Contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]";
            var restored = JsonSerializer.Deserialize(empty, Contract)!.GetType();
            if (actual == restored) return true;
            if (!restored.IsGenericType || restored.GetGenericTypeDefinition() != typeof(List<>)) return false;
            Type[] lists = [typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ReadOnlyCollection<>)];
            return actual.IsArray || (actual.IsGenericType && lists.Contains(actual.GetGenericTypeDefinition()))
                || (actual.IsDefined(typeof(CompilerGeneratedAttribute)) && actual.IsAssignableTo(typeof(IList)));
        }
    }
}
