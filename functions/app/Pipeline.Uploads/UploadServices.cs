using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Registers what shows datasets and takes uploads to them.</summary>
internal static class UploadServices
{
    public static IServiceCollection AddUploads(this IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton(CompactionSettings.Read(configuration))
        .AddSingleton<DatasetReader>()
        .AddSingleton<DatasetRemover>()
        .AddSingleton<FileParts>()
        .AddSingleton<UploadManifests>()
        .AddSingleton<ImportReceipts>()
        .AddSingleton<ISubjectKeeper, UploadSubjects>()
        .AddSingleton<IJobKind, ImportJobKind>()
        .AddSingleton<IJobRemains, ImportRemains>()
        .AddTransient<Imports>()
        .AddTransient<DatasetSweep>()
        .AddTransient<JobSweep>()
        .AddTransient<UploadWatch>()
        .AddTransient<Subscriptions>();
}
