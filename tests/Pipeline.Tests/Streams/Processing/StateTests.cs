using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Processing;

/// <summary>The state of a process function is restored as it was stored, or it is rejected.</summary>
public sealed class StateTests
{
    [Theory]
    [InlineData(typeof(Book), "the comparer of Book.Bids")]
    [InlineData(typeof(Heir), "Heir.count")]
    [InlineData(typeof(Box<NamedList>), "NamedList.Name")]
    [InlineData(typeof(Box<Undo>), "Use a record or a List")]
    [InlineData(typeof(Box<ConcurrentBag<int>>), "Use a record or a List")]
    [InlineData(typeof(Box<ReadOnlyCollection<int>>), "Use a record or a List")]
    [InlineData(typeof(Box<PriorityQueue<int, int>>), "would lose")]
    [InlineData(typeof(Box<IComparable>), "JsonDerivedType")]
    [InlineData(typeof(Box<Shape>), "Forgetful.Sides")]
    [InlineData(typeof(Sparse), "omitted Sparse.Limit")]
    [InlineData(typeof(Renamed), "needs a public constructor")]
    public void Type_ThatShowsALoss_IsRejectedAtStartup(Type state, string words) => Assert.Contains(
        words, Assert.Throws<ArgumentException>(() => StateTypes.EnsureRestorable(state)).Message, StringComparison.Ordinal);

    [Fact]
    public void Value_ThatWouldChange_IsRejectedWhenItIsStored()
    {
        var (descending, order, list) = (Comparer<int>.Create((a, b) => b.CompareTo(a)), new Order(), new List<int>());

        Rejects("comparer", new SortedSet<int>(descending));
        Rejects("comparer", new SortedList<string, int>(StringComparer.Ordinal));
        Rejects("comparer", ImmutableSortedDictionary.Create<int, int>(descending));
        Rejects("comparer", new List<HashSet<string>> { new(StringComparer.OrdinalIgnoreCase) });
        Rejects<IReadOnlyDictionary<string, int>>("comparer", new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase));
        Rejects<IDictionary<int, int>>("collection's own type", new SortedDictionary<int, int>());
        Rejects<ICollection<int>>("collection's own type", new HashSet<int>());
        Rejects<IEnumerable<int>>("collection's own type", list.Where(n => n > 0));
        Rejects<Phase>("the Armed in Box`1.Value as its declared type Phase", new Armed(1));
        Rejects("JsonDerivedType", new Dictionary<int, Phase> { [1] = new Armed(1) });
        Rejects("also in another place", (new Dictionary<int, Order> { [1] = order }, new List<Order> { order }));
        Rejects("also in another place", (list, list));
        Rejects("surrogate", "a😀"[..2]);
        Rejects("surrogate", new Dictionary<string, int> { ["😀"[1..]] = 1 });

        static void Rejects<T>(string words, T value) =>
            Assert.Contains(words, Assert.Throws<InvalidOperationException>(() => Restored(value)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Value_ThatJsonKeeps_IsRestored()
    {
        var armed = new Armed(2);

        Assert.Equal([1, 2, 3], Restored(new SortedDictionary<int, int> { [3] = 0, [1] = 0, [2] = 0 }).Keys);
        Assert.Equal(1, Restored(new Dictionary<string, int>(StringComparer.Ordinal) { ["😀"] = 1 })["😀"]);
        Assert.Equal(["a"], Restored(new ConcurrentDictionary<string, int> { ["a"] = 1 }).Keys);
        Assert.Equal(["a"], Restored(new HashSet<string> { "a" }));
        Assert.Equal([2, 1], Restored<IReadOnlyList<int>>([2, 1]));
        Assert.Equal([2], Restored<IReadOnlyList<int>>([2]));
        Assert.Equal([2, 1], Restored(new Queue<int>([2, 1])));
        Assert.Equal([2, 1], Restored(ImmutableList.Create(2, 1)));
        Assert.Equal((armed, armed), Restored((armed, armed)));
        Assert.Equal(new Buy(3), Restored<Side>(new Buy(3)));
        Assert.Equal((double.NaN, (int?)null, DateTime.UnixEpoch, 'x'), Restored((double.NaN, (int?)null, DateTime.UnixEpoch, 'x')));
        Assert.True(double.IsNegative(Restored(-0.0)));
    }

    private static T Restored<T>(T value)
    {
        var harness = new ProcessFunctionHarness<T, Box<T>, T>(new Keep<T>());
        harness.Process(value, DateTime.UnixEpoch);
        return harness.State!.Value;
    }

    private sealed class Keep<T> : KeyedProcessFunction<T, Box<T>, T>
    {
        public override void OnEvent(T value, ProcessContext<Box<T>, T> context) => context.State = new Box<T>(value);
    }

    private sealed record Box<T>(T Value);

    private record Phase;

    private sealed record Armed(int Level) : Phase;

    [JsonDerivedType(typeof(Buy), "buy")]
    private abstract record Side;

    private sealed record Buy(int Size) : Side;

    [JsonDerivedType(typeof(Forgetful), "forgetful")]
    private abstract class Shape;

    private sealed class Forgetful : Shape
    {
        public int Sides { get; }
    }

    private sealed class Order
    {
        public int Size { get; set; }
    }

    private sealed class Book
    {
        public SortedDictionary<double, int> Bids { get; set; } = new(Comparer<double>.Create((a, b) => b.CompareTo(a)));
    }

    private class Counter
    {
        private int _count;

        public int Next() => ++_count;
    }

    private sealed class Heir : Counter;

    private sealed class NamedList : List<int>
    {
        public string? Name { get; set; }
    }

    private sealed class Undo : Stack<int>;

    private sealed class Sparse
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Limit { get; set; } = 100;
    }

    private sealed class Renamed(int start)
    {
        public int Count { get; set; } = start;
    }
}
