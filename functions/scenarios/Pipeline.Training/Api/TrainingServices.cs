using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Registers the training room.</summary>
internal static class TrainingServices
{
    /// <summary>Adds the services of this room. A network of one's own is added as a <see cref="TrainingProgram"/>.</summary>
    public static IServiceCollection AddTraining(this IServiceCollection services)
    {
        services.TryAddSingleton(QueryPlanner.Create);
        return services
            .AddSingleton<IJobKind>(provider =>
                new TrainingJobKind(provider.GetRequiredService<TrainingPlanner>(), provider.GetRequiredService<TrainingPrograms>())
                {
                    Placement = provider.GetService<TaskPlacement>() ?? new TaskPlacement(),
                    Pools = provider.GetService<PoolPlacement>(),
                    Workers = provider.GetRequiredService<WorkerPlanner>(),
                    Labels = new LabelGuard(provider.GetRequiredService<IObjectStore>()),
                })
            .AddSingleton<IJobKind, EvaluationJobKind>()
            .AddSingleton<IErasureStep, ModelSubjects>()
            .AddSingleton<EvaluationPlanner>()
            .AddSingleton<EvaluationScorer>()
            .AddSingleton<EvaluationCommitter>()
            .AddSingleton<IModelFiles, OnnxModelFiles>()
            .AddSingleton<HoldOutPlanner>()
            .AddSingleton(provider => new TrainingPlanner(
                provider.GetRequiredService<DatasetCatalog>(), provider.GetRequiredService<SampleSourceBuilder>(),
                provider.GetRequiredService<PretrainedModels>(), provider.GetRequiredService<TrainingPrograms>())
            {
                HoldOuts = provider.GetRequiredService<HoldOutPlanner>(),
            })
            .AddSingleton<SampleSourceBuilder>()
            .AddSingleton<SamplePreparer>()
            .AddSingleton<SampleStore>()
            .AddSingleton(provider => new TrainingWorkspace(
                provider.GetRequiredService<JobPlans>(),
                provider.GetRequiredService<TrainingPrograms>(),
                provider.GetRequiredService<IObjectStore>())
            {
                Workers = provider.GetRequiredService<WorkerPlanner>(),
                Exchange = provider.GetRequiredService<RoundExchange>(),
                Topology = provider.GetService<Topology>(),
                Placement = provider.GetService<TaskPlacement>(),
                Pools = provider.GetService<PoolPlacement>(),
            })
            .AddSingleton(provider =>
                ActivatorUtilities.CreateInstance<WorkerPlanner>(provider, provider.GetRequiredService<RoundExchange>().Peers!))
            .AddSingleton<TrainingBlobs>()
            .AddSingleton<WarmWorkers>()
            .AddSingleton<Postbox>()
            .AddSingleton(provider => new RoundExchange(
                provider.GetRequiredService<TrainingBlobs>(), provider.GetRequiredService<Postbox>(),
                provider.GetRequiredService<TimeProvider>())
            {
                Peers = ActivatorUtilities.GetServiceOrCreateInstance<PeerExchange>(provider),
            })
            .AddSingleton<RoundRunner>()
            .AddSingleton<EpochRunner>()
            .AddSingleton<IRunnerTaskKind, RoundTaskKind>()
            .AddSingleton<IRunnerTaskKind, EpochTaskKind>()
            .AddSingleton<IRunnerTaskKind, EstimatorTaskKind>()
            .AddSingleton<ResultPictures>()
            .AddSingleton<TrainingResults>()
            .AddSingleton<ModelStore>()
            .AddSingleton<IDataUses, ModelUses>()
            .AddSingleton<PretrainedModels>()
            .AddSingleton<TrainingPrograms>()
            .AddSingleton<TrainingHistory>()
            .AddSingleton<ModelPublisher>()
            .AddSingleton<ModelRuntime>()
            .AddSingleton<PredictionService>()
            .AddSingleton<IRowScorers, RowScorers>();
    }
}
