using System.Globalization;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Api;

/// <summary>Limits how many requests of an instance hold their body at once, by disk and memory. The others wait, unread.</summary>
internal sealed class UploadGate(IConfiguration configuration) : IFunctionsWorkerMiddleware, IDisposable
{
    /// <summary>The setting with the limit.</summary>
    public const string Setting = "PipelineUploadConcurrency";

    private readonly SemaphoreSlim _slots = new(LimitOf(configuration) ?? int.MaxValue);

    /// <summary>The limit; null for none.</summary>
    /// <exception cref="InvalidOperationException">The setting is invalid.</exception>
    public static int? LimitOf(IConfiguration configuration) => configuration[Setting] is not { Length: > 0 } text ? null
        : int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var limit) && limit > 0 ? limit
        : throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be a positive integer.");

    /// <summary>Whether the gate applies to a function.</summary>
    public static bool Concerns(FunctionContext context) =>
        AccessRule.Concerns(context) && AccessRule.Of(context.FunctionDefinition).BuffersBody;

    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        if (context.GetHttpContext() is not { Request.ContentLength: not 0 } http)
        {
            await next(context);
            return;
        }

        await _slots.WaitAsync(http.RequestAborted);
        try
        {
            var memory = context.InstanceServices.GetService<InstanceMemory>() ?? InstanceMemory.Shared;
            using var lease = await memory.LeaseAsync(InstanceMemory.Unit, InstanceMemory.Unit, http.RequestAborted);
            await next(context);
        }
        finally
        {
            _slots.Release();
        }
    }

    public void Dispose() => _slots.Dispose();
}

/// <summary>Marks an HTTP function that copies its request body to the temporary disk.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BuffersBodyAttribute : Attribute;
