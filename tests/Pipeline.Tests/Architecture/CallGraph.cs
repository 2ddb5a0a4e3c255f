using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Pipeline.Tests.Architecture;

/// <summary>
/// The calls between the methods of some types, read from their IL. Creating a delegate counts as a call of its target, and a call of
/// a class's virtual method as one of each override. Calls through interfaces are not followed.
/// </summary>
internal sealed class CallGraph
{
    private const BindingFlags Declared = TypeReferences.Declared;

    private readonly Dictionary<MethodBase, HashSet<MethodBase>> _callees = [];

    public CallGraph(IEnumerable<Type> types)
    {
        var methods = types.SelectMany(type => type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))).ToList();
        foreach (var method in methods) _callees[method] = [.. CalleesOf(method)];
        foreach (var method in methods.OfType<MethodInfo>().Where(method => method.IsVirtual))
        {
            var overridden = Definition(method.GetBaseDefinition());
            if (overridden != method && _callees.TryGetValue(overridden, out var callees)) callees.Add(method);
        }
    }

    /// <summary>The groups of methods that call each other without passing through a method that calls a guard.</summary>
    /// <param name="isGuard">Whether a method is a guard.</param>
    /// <param name="isAccessor">Whether a method is so simple that it becomes a guard by calling one.</param>
    public List<List<MethodBase>> UnguardedCycles(Func<MethodBase, bool> isGuard, Func<MethodBase, bool> isAccessor)
    {
        var guards = _callees.Keys.Where(isGuard).ToHashSet();
        var accessors = _callees.Keys.Where(isAccessor).ToList();
        while (accessors.FindAll(method => !guards.Contains(method) && guards.Overlaps(_callees[method])) is { Count: > 0 } more)
            guards.UnionWith(more);
        var unguarded = _callees.Keys.Where(method => !guards.Overlaps(_callees[method])).ToHashSet();

        // Tarjan's algorithm for strongly connected components.
        var order = new Dictionary<MethodBase, int>();
        var open = new Stack<MethodBase>();
        var cycles = new List<List<MethodBase>>();
        foreach (var method in unguarded.Where(method => !order.ContainsKey(method))) Visit(method);
        return cycles;

        int Visit(MethodBase method)
        {
            var own = order.Count;
            var lowest = own;
            order[method] = own;
            open.Push(method);
            foreach (var callee in _callees[method].Where(unguarded.Contains))
                lowest = Math.Min(lowest, order.TryGetValue(callee, out var seen) ? seen : Visit(callee));
            if (lowest < own) return lowest;

            var component = new List<MethodBase>();
            while (component.LastOrDefault() != method) component.Add(open.Pop());
            foreach (var member in component) order[member] = int.MaxValue;
            if (component.Count > 1 || _callees[method].Contains(method)) cycles.Add(component);
            return int.MaxValue;
        }
    }

    private static IEnumerable<MethodBase> CalleesOf(MethodBase method)
    {
        if (method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType.GetMethods(Declared) is { } steps)
        {
            foreach (var step in steps.Where(step => step.Name == "MoveNext")) yield return step;
        }

        foreach (var callee in TypeReferences.OperandsOf(method, [OperandType.InlineMethod])) yield return Definition((MethodBase)callee);
    }

    // Without type arguments. The methods of arrays have no definition.
    private static MethodBase Definition(MethodBase method) =>
        method.DeclaringType!.IsArray ? method : method.Module.ResolveMethod(method.MetadataToken)!;
}
