using System.Reflection;
using System.Reflection.Emit;

namespace Pipeline.Tests.Architecture;

/// <summary>Reads from the compiled code what a type or a method names. Constants leave no trace there.</summary>
internal static class TypeReferences
{
    public const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly Dictionary<short, OperandType> s_operands = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value, code => code.OperandType);

    /// <summary>The types in a type's bases, fields, signatures and method bodies.</summary>
    public static IEnumerable<Type> Of(Type type)
    {
        var methods = type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)).ToList();
        var members = methods.SelectMany(OperandsOf).Concat(methods).Concat(type.GetFields(Declared));
        return members.SelectMany(TypesIn).Concat(type.GetInterfaces()).Append(type.BaseType).OfType<Type>().Distinct().SelectMany(Parts);
    }

    /// <summary>The methods, fields and types that a method's instructions name.</summary>
    public static IEnumerable<MemberInfo> OperandsOf(MethodBase method) =>
        OperandsOf(method, [OperandType.InlineMethod, OperandType.InlineField, OperandType.InlineType, OperandType.InlineTok]);

    /// <summary>The members that a method's instructions name in operands of some kinds.</summary>
    public static IEnumerable<MemberInfo> OperandsOf(MethodBase method, OperandType[] kinds)
    {
        var il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType!.GetGenericArguments();
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var at = 0; at < il.Length;)
        {
            var isLong = il[at] == 0xFE;
            var operand = s_operands[isLong ? (short)(0xFE00 | il[at + 1]) : il[at]];
            at += isLong ? 2 : 1;
            if (kinds.Contains(operand))
                yield return method.Module.ResolveMember(BitConverter.ToInt32(il, at), typeArguments, methodArguments)!;
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, at)),
                _ => 4,
            };
        }
    }

    private static IEnumerable<Type?> TypesIn(MemberInfo member) => member switch
    {
        FieldInfo field => [field.DeclaringType, field.FieldType],
        MethodBase method =>
            [method.DeclaringType, (method as MethodInfo)?.ReturnType, .. method.GetParameters().Select(one => one.ParameterType)],
        _ => [member as Type],
    };

    // A list or an array uses the type of its elements.
    private static IEnumerable<Type> Parts(Type type) => type switch
    {
        { IsGenericParameter: true } => [],
        { HasElementType: true } => Parts(type.GetElementType()!),
        _ => type.GenericTypeArguments.SelectMany(Parts).Append(type),
    };
}
