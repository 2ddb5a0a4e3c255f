namespace Pipeline.NetCdf;

/// <summary>A box of cells, with the index of its first cell in each of its files.</summary>
/// <param name="Shape">Its length along each dimension.</param>
/// <param name="Parts">Its files, each with its offsets.</param>
internal sealed record AlignedTile(IReadOnlyList<long> Shape, IReadOnlyList<(Part Part, long?[] Offsets)> Parts);

/// <summary>
/// Joins the variables of one member by their coordinates. Their files must have one grid, but may cut one dimension, usually time, at
/// different places. Where only some variables have a range of it, the others are null, as in xarray's outer join.
/// </summary>
/// <param name="member">The member's parts.</param>
/// <param name="all">The parts of all members.</param>
/// <param name="dimensions">The dimensions of the rows.</param>
internal sealed class Aligner(List<Part> member, List<Part> all, IReadOnlyList<string> dimensions)
{
    private const string Advice = "Query these variables separately, or bring them to the same coordinates first.";

    private List<string> Variables => field ??= [.. all.SelectMany(part => part.Variables).Distinct()];

    /// <exception cref="NetCdfException">The files do not align.</exception>
    public List<AlignedTile> Cut()
    {
        if (member is [var only] && all.TrueForAll(part => part.Variables.SequenceEqual(only.Variables)))
            return [TileOf([(only, 0)], null, 0)];
        var along = dimensions.Where(Differs)
            .OrderByDescending(name => member.Exists(part => part.Has(name) && part[name].IsTime)).FirstOrDefault();
        var across = dimensions.Where(name => name != along).ToList();
        var widest = member.MaxBy(part => part.Dimensions.Count)!.Dimensions;
        var isLead = member.ToLookup(part => widest.All(part.Has));
        var tiles = new List<AlignedTile>();
        foreach (var grid in isLead[true].GroupBy(part => part.IdentityOf(across)))
        {
            List<Part> parts = [.. grid, .. isLead[false].Where(part => FirstDifference(grid.First(), part, across) is null)];
            var cut = along is null ? [TileOf(parts.ConvertAll(part => (part, 0L)), null, 0)] : CutAlong(parts, along);
            EnsureVariablesMeet(cut, grid.First(), across);
            tiles.AddRange(cut);
        }

        var used = tiles.SelectMany(tile => tile.Parts).Select(source => source.Part).ToHashSet();
        var unused = member.Find(part => !used.Contains(part) && part.Dimensions.All(name => part[name].Length > 0));
        return unused is null ? tiles : throw Misaligned(isLead[true].First(), unused, dimensions);
    }

    private static string? FirstDifference(Part one, Part other, IEnumerable<string> among) =>
        among.FirstOrDefault(name => one.Has(name) && other.Has(name) && !one[name].Matches(other[name]));

    private static NetCdfException Misaligned(Part one, Part other, IEnumerable<string> among)
    {
        var pair = $"'{one.File.Name}' and '{other.File.Name}'";
        return new(FirstDifference(one, other, among) is { } name
            ? $"{pair} do not align: their coordinates of '{name}' differ ({one[name]} and {other[name]}). {Advice}"
            : $"'{one.File.Name}' has no file of {NetCdfException.Quote(other.Variables.Except(one.Variables))} to go with it. "
                + "A member's paths may differ only in the variable's name and the period. Add that file, or choose files with a glob.");
    }

    private bool Differs(string dimension) =>
        member.Where(part => part.Has(dimension)).ToList() is [var first, .. var rest]
            && !rest.TrueForAll(part => part[dimension].Matches(first[dimension]));

    private List<AlignedTile> CutAlong(List<Part> parts, string along)
    {
        var constant = parts.Where(part => !part.Has(along)).Select(part => (part, 0L)).ToList();
        var varying = parts.FindAll(part => part.Has(along) && part[along].Length > 0);
        var groups = varying.GroupBy(part => part[along].Identity).ToList();
        var variables = varying.SelectMany(part => part.Variables).ToHashSet();
        if (groups.TrueForAll(same => variables.SetEquals(same.SelectMany(part => part.Variables))))
            return groups.ConvertAll(same => TileOf([.. same.Select(part => (part, 0L)), .. constant], along, same.First()[along].Length));

        var ranges = RangesOf(varying, along);
        var cuts = ranges.SelectMany(range => new[] { range.Start, range.End }).Distinct().Order().ToList();
        var tiles = new List<AlignedTile>();
        foreach (var (start, end) in cuts.Zip(cuts.Skip(1)))
        {
            var covering = ranges.Where(range => range.Start <= start && end <= range.End)
                .Select(range => (range.Part, start - range.Start)).ToList();
            if (covering.Count > 0) tiles.Add(TileOf([.. covering, .. constant], along, end - start));
        }

        return tiles;
    }

    // Each file must be an unbroken range of all coordinates. Daily and monthly steps are not, nor are steps at midnight and at noon.
    private static List<(Part Part, long Start, long End)> RangesOf(List<Part> parts, string along)
    {
        if (parts.Find(part => part[along].Keys is null || part[along].Scale != parts[0][along].Scale) is { } odd)
            throw Misaligned(odd, Another(odd), [along]);
        var keys = parts.SelectMany(part => part[along].Keys!).Distinct().Order().ToList();
        if (parts.Exists(part => part[along].Keys![0] > part[along].Keys![^1])) keys.Reverse();
        var positions = keys.Index().ToDictionary(key => key.Item, key => key.Index);
        return parts.ConvertAll(part =>
        {
            var own = part[along].Keys!;
            var start = positions[own[0]];
            return keys.Skip(start).Take(own.Count).SequenceEqual(own) ? (part, (long)start, (long)start + own.Count)
                : throw Misaligned(part, Another(part), [along]);
        });

        Part Another(Part part) => parts.Where(other => !other[along].Matches(part[along]))
            .OrderBy(other => other[along].Least > part[along].Greatest || other[along].Greatest < part[along].Least)
                .FirstOrDefault() ?? part;
    }

    private AlignedTile TileOf(List<(Part Part, long Offset)> sources, string? along, long length)
    {
        sources = [.. sources.OrderByDescending(source => source.Part.Dimensions.Count)];
        var first = sources[0].Part;
        foreach (var (index, (part, _)) in sources.Index())
        {
            var clash = sources.Take(index).Select(earlier => earlier.Part).FirstOrDefault(earlier =>
                earlier.Variables.Intersect(part.Variables).Any()
                    || FirstDifference(earlier, part, dimensions.Where(name => name != along)) is not null);
            if (clash is not null) throw Misaligned(clash, part, dimensions);
        }

        var shape = dimensions.Select(name => name == along ? length : LengthOf(name)).ToList();
        return new AlignedTile(shape, sources.ConvertAll(source => (source.Part, OffsetsOf(source.Part, source.Offset))));

        long LengthOf(string name) => sources.Find(source => source.Part.Has(name)).Part?[name].Length
            ?? throw new NetCdfException($"'{first.File.Name}' has cells for which no file has the dimension '{name}'. {Advice}");

        long?[] OffsetsOf(Part part, long offset) =>
            [.. dimensions.Select(name => part.Has(name) ? StartAlong(name, offset) : (long?)null)];

        long StartAlong(string name, long offset) => name == along ? offset : 0;
    }

    // A variable that some files have beside the others is optional. One with files of its own must have a cell in common with them.
    private void EnsureVariablesMeet(List<AlignedTile> tiles, Part lead, List<string> across)
    {
        if (tiles.Count == 0) return;
        var together = tiles.Select(tile => tile.Parts.SelectMany(source => source.Part.Variables).ToList())
            .Concat(all.Select(part => part.Variables));
        var met = together.Where(variables => variables.Intersect(lead.Variables).Any()).SelectMany(variables => variables);
        if (lead.Variables.Count == 0 || Variables.Except(met).FirstOrDefault() is not { } apart) return;
        var other = member.Concat(all).First(part => part.Variables.Contains(apart));
        throw Misaligned(lead, other, member.Contains(other) ? across.Union(dimensions) : []);
    }
}
