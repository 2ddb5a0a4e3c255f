using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>Loads a native library by its path.</summary>
internal static class NativeLoader
{
    /// <remarks>The overload that takes only a path omits the loader's reason, such as a missing dependency or symbol version.</remarks>
    /// <exception cref="DllNotFoundException">The loader refuses it. The message says why.</exception>
    public static nint Load(string path) => NativeLibrary.Load(path, typeof(NativeLoader).Assembly, searchPath: null);
}
