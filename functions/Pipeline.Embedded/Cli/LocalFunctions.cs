using System.IO.Pipelines;
using System.Net;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Batch;
using Pipeline.Commands;
using Pipeline.Embedded.Hosting;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Migrations;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli;

/// <summary>
/// Answers requests about datasets, queries and plans in this process, without a host: no server, no task hub, no triggers. It starts in a fraction of the time of
/// an app, and several may work on a folder at once. What takes a job is refused.
/// </summary>
internal sealed class LocalFunctions : HttpMessageHandler
{
    private static readonly Type[] s_classes =
        [typeof(QueryFunctions), typeof(DatasetFunctions), typeof(JobsFunctions), typeof(GrantFunctions), typeof(SnapshotFunctions)];

    private readonly ServiceProvider _services;
    private readonly string _root;
    private readonly List<Route> _routes = [.. s_classes.SelectMany(type => type.GetMethods()).Select(Route.Of).OfType<Route>()];

    private LocalFunctions(ServiceProvider services, string root)
    {
        _services = services;
        _root = root;
    }

    /// <summary>A client for them.</summary>
    /// <param name="options">Where the app's folder is, and its settings.</param>
    public static PipelineClient Connect(EmbeddedHostOptions options) =>
        new(new HttpClient(new LocalFunctions(BuildServices(options), options.Root))
        {
            BaseAddress = new Uri("http://localhost/"),
            Timeout = Timeout.InfiniteTimeSpan,
        });

    /// <summary>The services of the app on a folder, without a host.</summary>
    public static ServiceProvider BuildServices(EmbeddedHostOptions options)
    {
        var configuration = new ConfigurationManager();
        HostConfiguration.Fill(configuration, options);
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddLogging(logging => logging.ClearProviders());
        services.AddSingleton(Topology.SingleProcess);
        options.Configure(new FunctionsWorkerBuilder(services), configuration);
        foreach (var type in s_classes) services.AddTransient(type);
        return services.BuildServiceProvider();
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await RespondAsync(request, cancellationToken);
        }
        finally
        {
            // Any request may have created the folder, and one that stores nothing must not.
            if (Directory.Exists(_root)) GitIgnore.EnsureForApp(_root);
        }
    }

    private async Task<HttpResponseMessage> RespondAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (path, values) = (new PathString(Uri.UnescapeDataString(request.RequestUri!.AbsolutePath)), new RouteValueDictionary());
        var route = _routes.Find(r => r.Method == request.Method && r.Matcher.TryMatch(path, values))
            ?? throw new InvalidOperationException($"{request.Method} {path} is not handled here.");
        var context = new DefaultHttpContext { RequestServices = _services };
        context.Request.Method = request.Method.Method;
        context.Request.Path = path;
        context.Request.QueryString = new QueryString(request.RequestUri.Query);
        await using var body = request.Content is null ? Stream.Null : Open(request.Content, cancellationToken);
        context.Request.Body = body;
        var arguments = route.Function.GetParameters().Select(p => p switch
        {
            _ when p.ParameterType == typeof(HttpRequest) => context.Request,
            _ when p.ParameterType == typeof(CancellationToken) => cancellationToken,
            _ when p.ParameterType == typeof(DurableTaskClient) => null,
            _ => Convert.ChangeType(values[p.Name!], p.ParameterType, System.Globalization.CultureInfo.InvariantCulture),
        });
        var instance = _services.GetRequiredService(route.Function.DeclaringType!);
        var answer = await Responses.GuardAsync(async () =>
        {
            await MigrateIfStoredAsync(cancellationToken);
            var invoked = route.Function.Invoke(instance, BindingFlags.DoNotWrapExceptions, null, [.. arguments], null)!;
            var result = await (Task<IActionResult>)invoked;
            await MigrateIfStoredAsync(cancellationToken);
            return result;
        });
        return answer switch
        {
            ContentResult text => new HttpResponseMessage((HttpStatusCode)(text.StatusCode ?? 200)) { Content = new StringContent(text.Content ?? "", null, "application/json") },
            FileStreamResult file => new HttpResponseMessage { Content = new StreamContent(file.FileStream) { Headers = { ContentType = System.Net.Http.Headers.MediaTypeHeaderValue.Parse(file.ContentType) } } },
            _ => new HttpResponseMessage(HttpStatusCode.NoContent),
        };
    }

    // A new store gets its format once a request has stored something.
    private Task MigrateIfStoredAsync(CancellationToken ct) =>
        _services.GetRequiredService<IObjectStore>().Innermost() is DirectoryObjectStore folder && !Directory.Exists(folder.Root)
            ? Task.CompletedTask : _services.GetRequiredService<StoreMigrator>().EnsureCurrentAsync().WaitAsync(ct);

    // Piece by piece, as over a network: the content's own stream would hold all of a file in memory.
    private static Stream Open(HttpContent content, CancellationToken cancellationToken)
    {
        var pipe = new Pipe();
        _ = WriteAsync();
        return pipe.Reader.AsStream();

        async Task WriteAsync()
        {
            Exception? error = null;
            try
            {
                await content.CopyToAsync(pipe.Writer.AsStream(leaveOpen: true), cancellationToken);
            }
            catch (Exception e)
            {
                error = e; // Whoever reads learns of it.
            }

            await pipe.Writer.CompleteAsync(error);
        }
    }

    protected override void Dispose(bool disposing)
    {
        // Some services can only be let go of so; here none of them waits for anything.
        if (disposing) _services.DisposeAsync().AsTask().GetAwaiter().GetResult();
        base.Dispose(disposing);
    }

    private sealed record Route(HttpMethod Method, TemplateMatcher Matcher, MethodInfo Function)
    {
        public static Route? Of(MethodInfo function) =>
            function.GetParameters().Select(p => p.GetCustomAttribute<HttpTriggerAttribute>()).OfType<HttpTriggerAttribute>().FirstOrDefault() is { } trigger
                ? new Route(HttpMethod.Parse(trigger.Methods![0]), new TemplateMatcher(TemplateParser.Parse(trigger.Route!), []), function) : null;
    }
}
