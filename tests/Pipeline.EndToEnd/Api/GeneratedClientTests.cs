using System.Diagnostics;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using NJsonSchema.CodeGeneration.CSharp;
using NSwag.CodeGeneration.CSharp;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Api;

/// <summary>Clients that generators of others make of the OpenAPI document: they compile as they are, and run a job.</summary>
[Collection(ApiTests.Name)]
public sealed class GeneratedClientTests(ApiSite site)
{
    private const string Program = """
        public static class Program
        {
            public static async System.Threading.Tasks.Task<string> RunAsync(System.Net.Http.HttpClient http)
            {
                var api = new Generated.ApiClient(http);
                var job = await api.SubmitJobAsync(null, new Generated.BatchSpec { Name = "from NSwag", Query = "select 40 + 2 as answer" });
                Generated.JobView seen;
                do seen = await api.GetJobAsync(job.Id, 30);
                while (seen.Status is Generated.JobStatus.Pending or Generated.JobStatus.Running);
                var result = await api.GetJobResultAsync(job.Id, null, null, null, null);
                return $"{seen.Status} {seen.Output?.Rows} [{string.Join(",", result.Rows)}]";
            }
        }
        """;

    [Fact]
    [Trait("Tier", "Long")]
    public async Task NSwag_MakesAClient_ThatCompilesAndRunsAJob()
    {
        var document = await NSwag.OpenApiDocument.FromJsonAsync(await DocumentAsync());
        var code = new CSharpClientGenerator(document, new CSharpClientGeneratorSettings
        {
            ClassName = "ApiClient",
            CSharpGeneratorSettings = { Namespace = "Generated", JsonLibrary = CSharpJsonLibrary.SystemTextJson, GenerateNullableReferenceTypes = true },
        }).GenerateFile();
        var compilation = CSharpCompilation.Create(
            "generated", [CSharpSyntaxTree.ParseText(code), CSharpSyntaxTree.ParseText(Program)],
            ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Where(file => Path.GetFileName(file).StartsWith("System.", StringComparison.Ordinal) || Path.GetFileName(file) is "netstandard.dll").Select(file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        using var assembly = new MemoryStream();

        var compiled = compilation.Emit(assembly);

        Assert.True(compiled.Success, string.Join('\n', compiled.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error).Take(20)));
        assembly.Position = 0;
        var run = new AssemblyLoadContext("generated", isCollectible: true).LoadFromStream(assembly).GetType("Program")!.GetMethod("RunAsync")!;
        Assert.Equal("Completed 1 [[42]]", await (Task<string>)run.Invoke(null, [site.App.Http])!);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task OpenApiTypeScript_MakesAClient_ThatCompilesAndRunsAJob()
    {
        await NodeTools.InstallAsync();
        // Below the folder with the packages, where they are found.
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "generated-client")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "openapi.json"), await DocumentAsync());
        await File.WriteAllTextAsync(Path.Combine(folder, "package.json"), """{ "type": "module" }""");
        File.Copy(Path.Combine(NodeTools.Folder, "Fixtures", "generated-client.ts"), Path.Combine(folder, "main.ts"), overwrite: true);

        await NodeAsync(folder, "openapi-typescript/bin/cli.js", "openapi.json", "--output", "api.ts");
        await NodeAsync(folder, "typescript/bin/tsc", "main.ts", "--strict", "--module", "nodenext", "--target", "es2022", "--skipLibCheck");
        var said = await NodeAsync(folder, null, "main.js", site.App.Http.BaseAddress!.ToString().TrimEnd('/'), site.App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single());

        Assert.Equal("Completed 1 [[42]]", said.Trim());
    }

    private Task<string> DocumentAsync() => site.App.Http.GetStringAsync(new Uri("api/openapi.json", UriKind.Relative));

    private static async Task<string> NodeAsync(string folder, string? package, params string[] arguments)
    {
        string[] tool = package is null ? [] : [Path.Combine(NodeTools.Folder, "node_modules", package)];
        using var process = Process.Start(new ProcessStartInfo("node", [.. tool, .. arguments]) { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{package} {arguments[0]}\n{output}\n{await errors}");
        return output;
    }
}
