using System.Text.RegularExpressions;

namespace Pipeline.Governance;

/// <summary>Names of regions: <c>West Europe</c> is <c>westeurope</c>.</summary>
internal static partial class Region
{
    // The regions of Azure, as 'az account list-locations' names them.
    private static readonly string[] s_known =
    [
        "australiacentral", "australiacentral2", "australiaeast", "australiasoutheast", "austriaeast", "belgiumcentral", "brazilsouth", "brazilsoutheast", "canadacentral", "canadaeast",
        "centralindia", "centralus", "chilecentral", "chinaeast", "chinaeast2", "chinaeast3", "chinanorth", "chinanorth2", "chinanorth3", "eastasia", "eastus", "eastus2", "francecentral",
        "francesouth", "germanynorth", "germanywestcentral", "indonesiacentral", "israelcentral", "italynorth", "japaneast", "japanwest", "jioindiacentral", "jioindiawest", "koreacentral",
        "koreasouth", "malaysiawest", "mexicocentral", "newzealandnorth", "northcentralus", "northeurope", "norwayeast", "norwaywest", "polandcentral", "qatarcentral", "southafricanorth",
        "southafricawest", "southcentralus", "southeastasia", "southindia", "spaincentral", "swedencentral", "swedensouth", "switzerlandnorth", "switzerlandwest", "uaecentral", "uaenorth",
        "uksouth", "ukwest", "usgovarizona", "usgovtexas", "usgovvirginia", "westcentralus", "westeurope", "westindia", "westus", "westus2", "westus3",
    ];

    /// <summary>The name in its one form; null where it is none.</summary>
    public static string? Normalise(string text)
    {
        var name = text.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
        return Name().IsMatch(name) ? name : null;
    }

    /// <summary>Looks at the regions of a new policy: a misspelt one would lock the data everywhere.</summary>
    /// <param name="regions">The regions.</param>
    /// <param name="here">Where the app runs; null where it does not know.</param>
    /// <param name="takesUnknown">Whether a name that is nearly another is meant as it is.</param>
    /// <returns>What may not be as it was meant; null for nothing.</returns>
    /// <exception cref="SpecException">One is nearly the name of a known region.</exception>
    public static string? Check(IReadOnlyList<string> regions, string? here, bool takesUnknown)
    {
        var known = here is null ? s_known : [.. s_known, here];
        var others = regions.Except(known).ToList();
        var faults = others.Select(region => (Name: region, Near: NearestName.Find(region, known))).Where(region => region.Near is not null)
            .Select(region => new SpecFault("/regions",
                $"Unknown region '{region.Name}'. Did you mean '{region.Near}'? If the name is correct, add unknownRegions=1 to the "
                + "query string.")).ToList();
        if (faults.Count > 0 && !takesUnknown)
            throw new SpecException(faults);
        var warnings = new[]
        {
            others.Count == 0 ? null : $"{string.Join(", ", others)}: not an Azure region. It matches only apps whose setting {AppRegion.Setting} has this name.",
            here is null ? $"This app's region is not set, so it can no longer process the dataset. Set {AppRegion.Setting}."
                : regions.Contains(here) ? null : $"This app runs in {here}, where the dataset can no longer be processed.",
        };
        return string.Join(' ', warnings.OfType<string>()) is { Length: > 0 } warning ? warning : null;
    }

    [GeneratedRegex("^[a-z][a-z0-9-]{1,49}$")]
    private static partial Regex Name();
}
