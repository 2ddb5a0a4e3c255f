using System.Buffers.Binary;
using System.Collections;
using System.Globalization;
using System.IO.Compression;
using Pipeline.Storage;
using Razorvine.Pickle;
using Razorvine.Pickle.Objects;

namespace Pipeline.Training;

/// <summary>Reads a <c>state_dict</c> as <c>torch.save</c> writes it: a zip archive, or the plain format before PyTorch 1.6.</summary>
/// <remarks>
/// Both have a pickle that describes the tensors, and storages with their bytes. Nothing that the pickle names is run: the unpickler
/// builds only dictionaries, numbers and the records below.
/// </remarks>
internal sealed class TorchCheckpoint : Unpickler
{
    private const int MaxPickleBytes = 16 << 20;
    private const long MaxElements = 1 << 28;
    private const string Advice = "Save the weights alone: torch.save(model.state_dict(), 'weights.pth').";

    // Where the checkpoints of training scripts have the weights.
    private static readonly string[] s_wrappers = ["state_dict", "model_state_dict", "model", "net"];

    // What such checkpoints have beside them, such as an accuracy that is a number of NumPy.
    private static readonly (string Module, string Name)[] s_ignored =
    [
        ("numpy", "dtype"), ("numpy.core.multiarray", "scalar"), ("numpy._core.multiarray", "scalar"), ("_codecs", "encode"),
        ("numpy.core.multiarray", "_reconstruct"), ("numpy._core.multiarray", "_reconstruct"), ("torch", "device"), ("torch", "Size"),
        ("pathlib", "PosixPath"), ("pathlib", "WindowsPath"), ("collections", "defaultdict"), ("collections", "Counter"),
    ];

    private static readonly Dictionary<string, string> s_types = new()
    {
        ["FloatStorage"] = "F32",
        ["DoubleStorage"] = "F64",
        ["HalfStorage"] = "F16",
        ["BFloat16Storage"] = "BF16",
        ["LongStorage"] = "I64",
    };

    private readonly Dictionary<string, Storage> _storages = [];

    static TorchCheckpoint()
    {
        registerConstructor("collections", "OrderedDict", new Constructor(StateDictionary.Of));
        registerConstructor("torch._utils", "_rebuild_tensor", new Constructor(View.Of));
        registerConstructor("torch._utils", "_rebuild_tensor_v2", new Constructor(View.Of));
        registerConstructor("torch._utils", "_rebuild_parameter", new Constructor(arguments => arguments[0]));
        foreach (var (module, name) in s_ignored) registerConstructor(module, name, new Constructor(_ => new StateDictionary()));
        foreach (var (name, type) in s_types) registerConstructor("torch", name, new StorageType(type));
    }

    private TorchCheckpoint()
    {
    }

    /// <summary>Whether a file starts as a zip archive does, or with the pickle of PyTorch's magic number.</summary>
    public static bool Is(Stream file) => file.Length >= 4
        && StoredTensor.ReadBytes(file, 0, 4) is [(byte)'P', (byte)'K', 3, 4] or [0x80, 2, 0x8a, 10];

    /// <summary>Reads the names and shapes. The tensors read their values from the stream.</summary>
    /// <exception cref="InvalidDataException">The file is corrupt, or has no <c>state_dict</c>.</exception>
    public static Dictionary<string, StoredTensor> Open(Stream file)
    {
        try
        {
            using var reader = new TorchCheckpoint();
            var isZip = StoredTensor.ReadBytes(file, 0, 1)[0] == 'P';
            file.Position = 0;
            var (root, read) = isZip ? reader.ReadZip(file) : reader.ReadPlain(file);
            return TensorsOf(root).ToDictionary(one => one.Name, one => new StoredTensor(one.View.Shape, () => one.View.Gather(read)));
        }
        // The unpickler reports a corrupt pickle with exceptions of any type.
        catch (Exception e) when (e is not (InvalidDataException or StorageException or OperationCanceledException))
        {
            throw new InvalidDataException($"The file is corrupt, or has other objects than tensors. {Advice}", e);
        }
    }

    // ('storage', type, key, device, elements)
    protected override object persistentLoad(object pid) => pid is object[] and ["storage", var type, string key, _, var elements, ..]
        ? _storages[key] = new Storage(key, (type as StorageType)?.Name, ToLong(elements))
        : throw new InvalidDataException($"The file has a whole model. {Advice}");

    private static long ToLong(object number) => Convert.ToInt64(number, CultureInfo.InvariantCulture);

    private static List<(string Name, View View)> TensorsOf(object root)
    {
        var top = root is ClassDict ? null : root as IDictionary;
        var wrapped = s_wrappers.Where(name => top?.Contains(name) == true).Select(name => top![name]).OfType<IDictionary>();
        foreach (var dictionary in wrapped.Append(top).OfType<IDictionary>())
        {
            var names = dictionary.Keys.OfType<string>().Where(name => dictionary[name] is View).Order(StringComparer.Ordinal).ToList();
            if (names.Count > 0) return names.ConvertAll(name => (name, ((View)dictionary[name]!).Checked(name)));
        }

        throw new InvalidDataException($"The file has no state_dict. {Advice}");
    }

    private (object Root, Func<Storage, byte[]> Read) ReadZip(Stream file)
    {
        var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        var pickle = zip.Entries.FirstOrDefault(entry => entry is { Name: "data.pkl", Length: <= MaxPickleBytes })
            ?? throw new InvalidDataException($"The archive is not from torch.save. {Advice}");
        // ZipArchive verifies each entry, and after torch.serialization.set_crc32_options(False) PyTorch writes zeros for checksums.
        if (pickle.Crc32 == 0)
            throw new InvalidDataException("The file was saved without checksums. Save it with PyTorch's default options, or as safetensors.");
        var folder = pickle.FullName[..^pickle.Name.Length];
        if (zip.GetEntry($"{folder}byteorder") is { } order && !BytesOf(order).AsSpan().SequenceEqual("little"u8))
            throw new InvalidDataException("The file was saved on a big-endian machine. Save it as safetensors.");
        var root = loads(BytesOf(pickle));
        if (_storages.Values.Any(storage => storage.Type is not null && EntryOf(storage)?.Length != storage.Bytes))
            throw new InvalidDataException("The file lacks the values of a tensor. Download or save it again.");
        return (root, storage => BytesOf(EntryOf(storage)!));

        ZipArchiveEntry? EntryOf(Storage storage) => zip.GetEntry($"{folder}data/{storage.Key}");

        static byte[] BytesOf(ZipArchiveEntry entry)
        {
            using var content = entry.Open();
            var bytes = new byte[entry.Length];
            return content.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) == bytes.Length ? bytes : throw Truncated();
        }
    }

    // Pickles of the magic number, the version, the machine, the object and the storages' keys. Then each storage follows its length.
    private (object Root, Func<Storage, byte[]> Read) ReadPlain(Stream file)
    {
        var pickles = Enumerable.Range(0, 5).Select(_ => load(file)).ToList();
        var (positions, next) = (new Dictionary<string, long>(), file.Position);
        foreach (var storage in ((IEnumerable)pickles[4]).Cast<string>().Select(key => _storages[key]))
        {
            positions[storage.Key] = next + sizeof(long);
            next += sizeof(long) + storage.Bytes;
        }

        if (next > file.Length || positions.Count < _storages.Count) throw Truncated();
        return (pickles[3], Read);

        byte[] Read(Storage storage)
        {
            var elements = BinaryPrimitives.ReadInt64LittleEndian(StoredTensor.ReadBytes(file, positions[storage.Key] - sizeof(long), 8));
            return elements == storage.Elements ? StoredTensor.ReadBytes(file, positions[storage.Key], storage.Bytes) : throw Truncated();
        }
    }

    private static InvalidDataException Truncated() => new("The file is corrupt or truncated. Download or save it again.");

    private sealed record Storage(string Key, string? Type, long Elements)
    {
        public long Bytes => Elements * (StoredTensor.SizeOf(Type) ?? throw new InvalidDataException(
            "A tensor is not float32, float16, bfloat16 or float64. Quantised weights are not supported."));
    }

    /// <summary>A tensor is a strided view of a storage, such as one with the channels last.</summary>
    private sealed record View(Storage Storage, long Offset, long[] Shape, long[] Strides)
    {
        private long Elements => Shape.Aggregate(1L, (count, length) => checked(count * length));

        public static View Of(object[] arguments) => new(
            (Storage)arguments[0], ToLong(arguments[1]),
            Array.ConvertAll((object[])arguments[2], ToLong), Array.ConvertAll((object[])arguments[3], ToLong));

        public View Checked(string name)
        {
            var last = Shape.Zip(Strides).Aggregate(Offset, (sum, axis) => checked(sum + ((axis.First - 1) * axis.Second)));
            var isValid = Shape.Length == Strides.Length && Shape.Concat(Strides).Append(Offset).All(number => number >= 0)
                && Storage is { Elements: <= MaxElements, Bytes: >= 0 } && Elements <= MaxElements;
            return isValid && (Elements == 0 || last < Storage.Elements) ? this
                : throw new InvalidDataException($"Tensor '{name}' does not match its shape.");
        }

        public float[] Gather(Func<Storage, byte[]> read)
        {
            var stored = StoredTensor.ToFloats(read(Storage), Storage.Type!);
            var (values, index, position) = (new float[Elements], new long[Shape.Length], Offset);
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = stored[position];
                for (var axis = Shape.Length - 1; axis >= 0; axis--)
                {
                    position += Strides[axis];
                    if (++index[axis] < Shape[axis]) break;
                    (position, index[axis]) = (position - (Strides[axis] * Shape[axis]), 0);
                }
            }

            return values;
        }
    }

    private sealed class StateDictionary : Hashtable
    {
        // Python 2 passes the items to the constructor.
        public static StateDictionary Of(object[] arguments)
        {
            var dictionary = new StateDictionary();
            foreach (var pair in arguments.OfType<IList>().SelectMany(items => items.OfType<IList>())) dictionary[pair[0]!] = pair[1];
            return dictionary;
        }

        // The unpickler calls this by its name. A state_dict has the versions of its modules there.
#pragma warning disable IDE1006, IDE0060, CA1822
        public void __setstate__(object state)
#pragma warning restore IDE1006, IDE0060, CA1822
        {
        }
    }

    private sealed class Constructor(Func<object[], object> build) : IObjectConstructor
    {
        public object construct(object[] args) => build(args);
    }

    private sealed record StorageType(string Name) : IObjectConstructor
    {
        public object construct(object[] args) => this;
    }
}
