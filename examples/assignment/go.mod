module assignment

go 1.22
