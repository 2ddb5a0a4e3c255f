using System.Reflection.PortableExecutable;

namespace Pipeline.EndToEnd.Install;

/// <summary>What must hold of the files of any app that is published for Azure.</summary>
internal static class AzurePackage
{
    public static void AssertComplete(string folder)
    {
        string[] needed =
        [
            "host.json", "worker.config.json", "functions.metadata", ".azurefunctions/Microsoft.Azure.WebJobs.Extensions.DurableTask.dll",
            "libduckdb.so", "libtorch_cpu.so", "libonnxruntime.so", "librdkafka.so", "libSkiaSharp.so", "lib_lightgbm.so",
        ];
        Assert.All(needed, file => Assert.True(File.Exists(Path.Combine(folder, file)), $"The package lacks {file}."));
        var hostJson = File.ReadAllText(Path.Combine(folder, "host.json"));
        Assert.Contains("\"maxConcurrentActivityFunctions\": 1,", hostJson, StringComparison.Ordinal);
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories);
        Assert.Empty(files.Select(Path.GetFileName).Intersect(["libtorch_python.so", "alpine-librdkafka.so", "local.settings.json"]));
        Assert.DoesNotContain(files, file => file.Contains("AzureManaged", StringComparison.Ordinal));
        Assert.DoesNotContain(files, IsForAnotherPlatform);
    }

    /// <summary>Whether an assembly has been compiled ahead of time.</summary>
    public static bool IsReadyToRun(string assembly)
    {
        using var reader = new PEReader(File.OpenRead(assembly));
        return reader.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }

    private static bool IsForAnotherPlatform(string file)
    {
        if (Path.GetExtension(file) is not (".dll" or ".exe"))
            return Path.GetExtension(file) is ".dylib" or ".lib" || file.Contains("arm64", StringComparison.Ordinal);
        using var reader = new PEReader(File.OpenRead(file));
        return !reader.HasMetadata;
    }
}
