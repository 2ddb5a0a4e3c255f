using MyApp;
using Pipeline;
using Pipeline.Embedded;
using Pipeline.Embedded.Hosting;

// The command 'pipeline', with this app in the place of Pipeline alone.
return await PipelineProgram.RunAsync(args, new EmbeddedHostOptions
{
    FunctionAssemblies = [typeof(PipelineApp).Assembly, typeof(App).Assembly],
    Configure = App.Configure,
});
