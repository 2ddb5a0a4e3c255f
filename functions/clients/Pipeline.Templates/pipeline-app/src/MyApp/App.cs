using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline;
using Pipeline.Batch;
using Pipeline.Simulation;
using Pipeline.Sql;
using Pipeline.Streams;

namespace MyApp;

/// <summary>What this app adds to Pipeline. Azure functions are found by their attribute; all else is registered here.</summary>
public static class App
{
    /// <summary>Registers everything, on this machine and on Azure.</summary>
    public static void Configure(IFunctionsWorkerApplicationBuilder builder, IConfiguration configuration)
    {
        PipelineApp.Configure(builder, configuration);
        builder.Services.AddSingleton<ProgramDefinition, RodDefinition>();
        builder.Services.AddBatchFunction("fit", Fares.Fit);
        builder.Services.AddProcessFunction("left_open", new LeftOpen());
        SqlFunctions.AddScalar("domain_of", TextFunctions.DomainOf);
        SqlFunctions.AddTable("words", TextFunctions.Words);
    }
}
