using System.Globalization;
using System.Reflection;
using Pipeline.Tests.Storage;
using Xunit.Sdk;
using Xunit.v3;

namespace Pipeline.TestKit.Timeouts;

/// <summary>xUnit with a default for each test's timeout. Directory.Build.targets makes it the framework of every test project.</summary>
internal sealed class TimeoutFramework : XunitTestFramework
{
    public TimeoutFramework() => TemporaryFiles.KeepInMemory();

    /// <summary>
    /// How long one test, or one row of a theory, may take. Property tests and crash tests take minutes, and several times as long on a
    /// busy machine. .ci/run waits a little longer before it ends a test host.
    /// </summary>
    public static TimeSpan DefaultTimeout { get; } = Environment.GetEnvironmentVariable("PIPELINE_TEST_TIMEOUT") is { Length: > 0 } seconds
        ? TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture))
        : TimeSpan.FromMinutes(20);

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) => new Discoverer(new(assembly, configFilePath: null));

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) => new Executor(new(assembly, configFilePath: null));

    private sealed class Discoverer(XunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions, Func<ITestCase, ValueTask<bool>> discoveryCallback)
        {
            foreach (var fact in testMethod.FactAttributes.OfType<FactAttribute>().Where(fact => fact.Timeout == 0))
                fact.Timeout = (int)DefaultTimeout.TotalMilliseconds;
            // When xUnit expands a theory as it runs, it fails if the first source of rows is empty, as LongData is outside the long run.
            discoveryOptions.SetValue<bool?>(
                TestOptionsNames.Discovery.PreEnumerateTheories, testMethod.Method.IsDefined(typeof(LongDataAttribute)));
            return base.FindTestsForMethod(testMethod, discoveryOptions, discoveryCallback);
        }
    }

    private sealed class Executor(XunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override async ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken)
        {
            using var reporter = new StallReporter(executionMessageSink, DefaultTimeout);
            await base.RunTestCases(testCases, reporter, executionOptions, cancellationToken);
        }
    }
}
