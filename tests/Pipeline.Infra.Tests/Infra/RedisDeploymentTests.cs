namespace Pipeline.Tests.Infra;

/// <summary>A cache that fails to deploy cannot fail the app's deployment, because a hook creates it afterwards.</summary>
[Trait("Tier", "Full")]
public sealed class RedisDeploymentTests
{
    [Fact]
    public void MainTemplate_WithRedis_CreatesNoCache_ButGivesTheAppItsAddress()
    {
        var deployment = Deployment.OfScenario("private-scheduler");
        var redis = deployment.Redis();
        var cache = redis.One("Microsoft.Cache/redisEnterprise");
        var port = redis.One("Microsoft.Cache/redisEnterprise/databases").Find("port");

        Assert.DoesNotContain("Microsoft.Cache", Deployment.Template.GetRawText(), StringComparison.Ordinal);
        Assert.Empty(redis.Complaints);
        Assert.Equal("Balanced_B0", cache.Json.GetProperty("sku").GetProperty("name").GetString());
        Assert.Contains(
            $"{cache.Name}.westeurope.redis.azure.net:{port}", deployment.Settings["PipelineRedisConnection"], StringComparison.Ordinal);
    }

    [Fact]
    public void MainTemplate_WithoutRedis_NamesNoCacheToTheHookOrTheApp()
    {
        var deployment = Deployment.OfScenario("public");

        Assert.Equal("", deployment.Outputs.GetProperty("AZURE_REDIS_NAME").GetString());
        Assert.DoesNotContain("PipelineRedisConnection", deployment.Settings.Keys);
    }
}
