using Pipeline.Governance;
using Pipeline.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>A policy that is set, corrected or taken away later: what was made of the data before follows.</summary>
public sealed class DatasetPolicyTests : IDisposable
{
    private readonly GovernedBed _app = new("westeurope");

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Set_OnDataThatOthersWereMadeOf_ReachesAllOfThem()
    {
        await HistoryAsync();
        string[] reached = ["datasets/ages", "datasets/report", "jobs/1", "jobs/2", "jobs/3", "results/3"];

        var trial = await SetAsync("patients", isTrial: true, "westeurope", "northeurope");
        Assert.Equal(reached, trial.Derived);
        Assert.Null(await _app.RegionsAsync("datasets/patients"));
        var change = await SetAsync("patients", isTrial: false, "westeurope", "northeurope");

        Assert.Equal((6, null), (change.DerivedCount, change.Warning));
        Assert.All(await Task.WhenAll(reached.Select(_app.RegionsAsync)), regions => Assert.Equal("northeurope, westeurope", regions));
        Assert.Null(await _app.RegionsAsync("datasets/flights"));
        Assert.Null(await _app.RegionsAsync("jobs/4"));
        Assert.Contains(await _app.DecisionsAsync(), d => d.What == "inherit" && d.Subjects.Contains("datasets/report"));
    }

    [Fact]
    public async Task Set_AgainOrTakenAway_IsFollowedByWhatHadInheritedAndNarrowsTheRest()
    {
        await HistoryAsync();
        await _app.PolicyAsync("datasets/report", "westeurope", "eastus");

        await SetAsync("patients", isTrial: false, "atlantis");
        Assert.Equal("atlantis", await _app.RegionsAsync("datasets/ages"));
        await SetAsync("patients", isTrial: false, "westeurope", "northeurope");
        Assert.Equal("northeurope, westeurope", await _app.RegionsAsync("datasets/ages"));
        Assert.Equal("northeurope, westeurope", await _app.RegionsAsync("results/3"));
        await _app.Datasets.SetAsync("patients", null, takesUnknown: false, isTrial: false, default);

        Assert.Null(await _app.RegionsAsync("datasets/patients"));
        Assert.Null(await _app.RegionsAsync("datasets/ages"));
        Assert.Null(await _app.RegionsAsync("results/3"));
    }

    [Fact]
    public async Task Set_WhereSomebodyHasChosenAPolicy_OnlyNarrowsIt()
    {
        await HistoryAsync();
        await _app.PolicyAsync("datasets/ages", "westeurope", "eastus");

        await SetAsync("patients", isTrial: false, "westeurope", "northeurope");

        Assert.Equal("westeurope", await _app.RegionsAsync("datasets/ages"));
        Assert.Equal("westeurope", await _app.RegionsAsync("datasets/report"));
    }

    [Theory]
    [InlineData("westeurop", "westeurope")]
    [InlineData("westeruope", "westeurope")]
    [InlineData("esatus", "eastus")]
    public async Task Set_ARegionThatIsProbablyMisspelt_IsRefusedUnlessItIsMeantSo(string region, string meant)
    {
        var refused = await Assert.ThrowsAsync<SpecException>(() => SetAsync("patients", isTrial: false, region));

        Assert.Contains($"Did you mean '{meant}'?", refused.Message, StringComparison.Ordinal);
        Assert.Null(await _app.RegionsAsync("datasets/patients"));
        await _app.Datasets.SetAsync("patients", ResidencyPolicy.Of([region]), takesUnknown: true, isTrial: false, default);
        Assert.Equal(region, await _app.RegionsAsync("datasets/patients"));
    }

    [Theory]
    [InlineData("westeurope", "westeurope", null)]
    [InlineData("westeurope", "eastus", "This app runs in westeurope")]
    [InlineData("berlin-cellar", "berlin-cellar", null)]
    [InlineData("westeurope", "berlin-cellar", "not an Azure region")]
    [InlineData(null, "westeurope", "Set PipelineRegion")]
    public async Task Set_WhatMayNotBeMeant_IsWarnedOf(string? here, string region, string? warning)
    {
        using var app = new GovernedBed(here, _app);

        var change = await app.Datasets.SetAsync("patients", ResidencyPolicy.Of([region]), takesUnknown: false, isTrial: false, default);

        Assert.Equal(warning is null, change.Warning is null);
        Assert.Contains(warning ?? "", change.Warning ?? "", StringComparison.Ordinal);
    }

    // Patients became ages, and those, with flights, a report; another job counted ages, and one had to do with flights alone.
    [Fact]
    public async Task Set_AtAnotherInstance_IsEnforcedWithinSeconds()
    {
        using var here = new GovernedBed("eastus");
        using var there = new GovernedBed("westeurope", here);
        await here.DataAsync("datasets/patients");
        await here.Store.ReadAllAsync("datasets", "patients/part.parquet", default);

        await there.PolicyAsync("datasets/patients", "westeurope");

        await Assert.ThrowsAsync<DataPolicyException>(() => here.Store.ReadAllAsync("datasets", "patients/part.parquet", default));
    }

    private async Task HistoryAsync()
    {
        await _app.JobAsync("1", ["datasets/patients"], "datasets/ages");
        await _app.JobAsync("2", ["datasets/ages", "datasets/flights"], "datasets/report");
        await _app.JobAsync("3", ["datasets/ages"], "results/3");
        await _app.JobAsync("4", ["datasets/flights"], "datasets/delays");
    }

    private Task<PolicyChangeView> SetAsync(string dataset, bool isTrial, params string[] regions) =>
        _app.Datasets.SetAsync(dataset, ResidencyPolicy.Of(regions), takesUnknown: false, isTrial, default);
}
