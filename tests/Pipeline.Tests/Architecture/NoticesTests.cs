using System.Text.Json;
using System.Xml.Linq;

namespace Pipeline.Tests.Architecture;

/// <summary>What packages of ours bring along of others, with its licence.</summary>
public class NoticesTests
{
    private const string Notices = "functions/THIRD-PARTY-NOTICES.txt";
    private const string Separator = "\n\n----\n\n";

    // Packages that name an address in the place of a licence.
    private static readonly Dictionary<string, string> Known = new()
    {
        ["Apache.Avro"] = "Apache-2.0",
        ["BitFaster.Caching"] = "MIT",
        ["BitMiracle.LibTiff.NET"] = "BSD-3-Clause",
        ["K4os.Compression.LZ4"] = "MIT",
        ["K4os.Compression.LZ4.Streams"] = "MIT",
        ["K4os.Hash.xxHash"] = "MIT",
        ["librdkafka.redist"] = "BSD-2-Clause and others, for librdkafka",
        ["MAB.DotIgnore"] = "MIT",
        ["Microsoft.ML.OnnxRuntime.Managed"] = "MIT",
        ["SQLite"] = "public domain",
        ["System.Security.Cryptography.ProtectedData"] = "MIT",
    };

    [Fact]
    public void Notices_NameEachPackageWithItsLicence()
    {
        var parts = Repository.Read(Notices).ReplaceLineEndings("\n").Split(Separator);
        var packages = string.Join('\n', Packages().Order(StringComparer.OrdinalIgnoreCase));
        if (Environment.GetEnvironmentVariable("UPDATE_NOTICES") == "1")
            File.WriteAllText(Path.Combine(Repository.Root, Notices), string.Join(Separator, [parts[0], packages, .. parts[2..]]));
        else
            Assert.True(parts[1] == packages, $"{Notices} does not name the packages that the app has. Run this test once with UPDATE_NOTICES=1, and look at what has changed.");
        Assert.All(Packages().Select(package => package.Split(" | ")[1]).Distinct(), licence => Assert.Contains(parts[2..], text => text.StartsWith($"{licence}\n", StringComparison.Ordinal)));
    }

    // PyTorch is no part of them: it comes from its own package.
    private static IEnumerable<string> Packages()
    {
        using var built = JsonDocument.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Pipeline.Embedded.deps.json")));
        using var restored = JsonDocument.Parse(Repository.Read("functions/Pipeline.Embedded/obj/project.assets.json"));
        var folders = restored.RootElement.GetProperty("packageFolders").EnumerateObject().Select(folder => folder.Name).ToList();
        var used = built.RootElement.GetProperty("targets").EnumerateObject().First().Value;
        foreach (var package in built.RootElement.GetProperty("libraries").EnumerateObject().Where(library => library.Value.GetProperty("type").GetString() == "package"))
        {
            var has = used.GetProperty(package.Name);
            if (package.Name.StartsWith("libtorch", StringComparison.Ordinal) || !(has.TryGetProperty("runtime", out _) || has.TryGetProperty("runtimeTargets", out _)))
                continue;
            var path = package.Value.GetProperty("path").GetString()!;
            var folder = folders.Select(root => Path.Combine(root, path)).First(Directory.Exists);
            var about = XDocument.Load(Directory.GetFiles(folder, "*.nuspec").Single()).Root!.Elements().First();
            yield return string.Join(" | ", new[] { package.Name.Split('/')[0], Of("license"), Of("copyright") ?? Of("authors"), Of("projectUrl") }.OfType<string>());

            string? Of(string name) => about.Elements().FirstOrDefault(element => element.Name.LocalName == name) is { Value.Length: > 0 } found && (string?)found.Attribute("type") != "file"
                ? string.Join(' ', found.Value.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)) : name == "license" ? Known[package.Name.Split('/')[0]] : null;
        }
    }
}
