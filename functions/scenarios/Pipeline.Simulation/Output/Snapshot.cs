using System.Runtime.InteropServices;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Output;

/// <summary>What ranks hold at one moment: the parts of arrays, values and figures. It is what a checkpoint and an output consist of.</summary>
internal sealed class Snapshot
{
    public long Superstep { get; set; }

    public double Time { get; set; }

    public List<Part> Parts { get; } = [];

    public List<Item> Values { get; } = [];

    /// <summary>Figures by rank.</summary>
    public SortedDictionary<int, Diagnostics> Figures { get; } = [];

    /// <summary>Reads pieces of an array that cover a window, if the parts have no data; null if they have.</summary>
    public Func<string, Window, IEnumerable<Part>>? Load { get; set; }

    /// <summary>Puts what several hosts saved together.</summary>
    public static Snapshot Join(IEnumerable<Snapshot> snapshots)
    {
        var all = new Snapshot();
        foreach (var one in snapshots)
        {
            (all.Superstep, all.Time) = (one.Superstep, one.Time);
            all.Parts.AddRange(one.Parts);
            all.Values.AddRange(one.Values);
            foreach (var (rank, figures) in one.Figures)
                all.Figures[rank] = figures;
        }
        return all;
    }

    /// <summary>An array put together of all its parts; null where there is none of that name.</summary>
    public (Window Whole, T[] Data)? Assemble<T>(string name) where T : unmanaged
    {
        if (Parts.Find(p => p.Name == name) is not { } first)
            return null;
        var whole = first.Window.Whole;
        var data = new T[whole.Count];
        new Reader(this).Array(name, whole, data.AsSpan());
        return (whole, data);
    }

    /// <summary>A part of an array.</summary>
    public sealed record Part(string Name, Window Window, int Type, int ElementSize, ReadOnlyMemory<byte> Data)
    {
        /// <summary>Copies the elements that lie in a window, and returns their number.</summary>
        public int CopyTo<T>(Window window, Span<T> data, int stride) where T : unmanaged
        {
            var common = Window.Intersect(window);
            var source = MemoryMarshal.Cast<byte, T>(Data.Span);
            for (var row = common.Top; row < common.Top + common.Height && !common.IsEmpty; row++)
            {
                source.Slice(((row - Window.Top) * Window.Width) + common.Left - Window.Left, common.Width)
                    .CopyTo(data[(((row - window.Top) * stride) + common.Left - window.Left)..]);
            }
            return common.Count;
        }
    }

    /// <summary>The values of one name, rank by rank. Version 1.0.0 kept only that of a host's first rank.</summary>
    public sealed record Item(string Name, int Type, byte[] Data);

    /// <summary>Takes a rank's state into a snapshot, with or without the elements of its arrays.</summary>
    public sealed class Writer(Snapshot snapshot, bool withData) : IArchive
    {
        public bool IsRestoring => false;

        public void Array<T>(string name, Window window, Span<T> data, int stride = 0) where T : unmanaged
        {
            var size = MessageBuffer.ElementType<T>.Size;
            var bytes = new byte[withData ? (long)window.Count * size : 0];
            var width = window.Width * size;
            for (var row = 0; row < window.Height && bytes.Length > 0; row++)
                MemoryMarshal.AsBytes(data.Slice(row * (stride == 0 ? window.Width : stride), window.Width)).CopyTo(bytes.AsSpan(row * width));
            snapshot.Parts.Add(new Part(name, window, MessageBuffer.ElementType<T>.Code, size, bytes));
        }

        public void Value<T>(string name, ref T value) where T : unmanaged
        {
            var type = MessageBuffer.ElementType<T>.Code;
            var bytes = MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value));
            var known = snapshot.Values.FindIndex(v => v.Name == name && v.Type == type);
            if (known < 0)
                snapshot.Values.Add(new Item(name, type, bytes.ToArray()));
            else
                snapshot.Values[known] = snapshot.Values[known] with { Data = [.. snapshot.Values[known].Data, .. bytes] };
        }
    }

    /// <summary>Gives a rank its state out of a snapshot, whichever ranks had made it.</summary>
    /// <param name="snapshot">The snapshot, whole.</param>
    /// <param name="rank">The rank.</param>
    /// <param name="ranks">How many ranks there are now.</param>
    public sealed class Reader(Snapshot snapshot, int rank = 0, int ranks = 1) : IArchive
    {
        public bool IsRestoring => true;

        public bool HasValue(string name) => snapshot.Values.Exists(v => v.Name == name);

        public void Array<T>(string name, Window window, Span<T> data, int stride = 0) where T : unmanaged
        {
            var parts = snapshot.Parts.FindAll(part => part.Name == name);
            foreach (var part in parts)
            {
                var from = part.Window;
                if (part.Type != MessageBuffer.ElementType<T>.Code || from.Rows != window.Rows || from.Columns != window.Columns)
                    throw new SimulationException($"The checkpoint's array '{name}' has {from.Rows} × {from.Columns} elements; expected {window.Rows} × {window.Columns} of type {typeof(T).Name}. Resume with the original parameters.");
            }
            var found = parts.Sum(part => (long)part.Window.Intersect(window).Count);
            if (found != window.Count)
                throw new SimulationException($"The checkpoint holds {found} of the {window.Count} elements of '{name}' that a rank needs. Resume with the original program and parameters.");
            foreach (var piece in snapshot.Load?.Invoke(name, window) ?? parts)
                piece.CopyTo(window, data, stride == 0 ? window.Width : stride);
        }

        public void Value<T>(string name, ref T value) where T : unmanaged
        {
            byte[] all = [.. snapshot.Values.Where(v => v.Name == name && v.Type == MessageBuffer.ElementType<T>.Code).SelectMany(v => v.Data)];
            var size = MessageBuffer.ElementType<T>.Size;
            if (all.Length == 0)
                throw new SimulationException($"The checkpoint has no value '{name}'. Resume with the original program.");
            var saved = all.Length / size;
            if (saved != ranks && !all.AsSpan(size).SequenceEqual(all.AsSpan(..^size)))
            {
                throw new SimulationException($"The {saved} ranks that saved '{name}' had different values, so it cannot be restored on {ranks} ranks.",
                    $"Set 'ranks' to {saved}. To resume with any number of ranks, the program must save per-subdomain state with archive.Array.");
            }
            value = MemoryMarshal.Read<T>(all.AsSpan(saved == ranks ? rank * size : 0));
        }
    }
}
